"""Durable steps: docs/reference/worker-protocol.md, "Durable steps"."""
