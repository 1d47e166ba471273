"""Check that nodes can use their volumes, and place the pods that read or fill them."""
