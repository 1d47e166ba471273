"""The screens of the setup wizard, with one module per screen."""
