"""The frame that all steps share: scheduler, context, events and results. It knows no kind of step."""
