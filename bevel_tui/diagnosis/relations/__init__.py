"""Relate objects to the controllers, autoscalers and operators that act on them. Used by both rules/ and causes/."""
