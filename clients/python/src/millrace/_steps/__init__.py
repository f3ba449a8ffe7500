"""Durable steps: a handler's steps, sleeps, waits and calls, whose results the broker records.

The record is the job's journal. A handler that runs again gets its earlier results from there. See
docs/reference/worker-protocol.md, "Durable steps".
"""
