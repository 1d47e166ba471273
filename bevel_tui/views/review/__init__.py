"""What a deployment will need and change, as the user sees it before confirming."""
