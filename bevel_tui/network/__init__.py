"""The Network model, with the code that loads, saves and validates it. Only reading files involves I/O."""
