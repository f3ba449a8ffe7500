"""The step machine of journals without an edition. A run of the edition enters none of it."""
