"""The one table of refusals, and the gate through which every irreversible change passes."""
