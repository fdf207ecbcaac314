"""AP mode: any node accepts a write, and `holdfast replicate` copies it to the others."""
