package millrace

// version is that of the contract. Brokers show it in their list of workers.
const version = "0.5.0"
