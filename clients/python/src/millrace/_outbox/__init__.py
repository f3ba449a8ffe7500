"""The parts of `millrace.outbox`."""
