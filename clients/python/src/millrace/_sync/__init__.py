"""The parts of `SyncClient`: its generated methods, and a transport that needs no event loop."""
