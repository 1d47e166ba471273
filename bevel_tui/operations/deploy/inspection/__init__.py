"""Commands that look at a deployment's clusters without changing them."""
