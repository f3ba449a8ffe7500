"""The messages of the contract. `npm run generate -- clients` writes the folders below."""
