"""What only tries without a lasting request id need."""
