"""The version of the package. Brokers show it in their list of workers."""

VERSION = "0.5.0"
