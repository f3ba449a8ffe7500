"""Runs handlers without a worker, for `millrace.testing`."""
