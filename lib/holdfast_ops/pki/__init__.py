"""The deployment's CA, and certificates that operators provide."""
