"""Legacy import paths for three types that now live in `clusters`, kept for backward compatibility."""
