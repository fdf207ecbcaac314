"""The `http` state backend of OpenTofu and Terraform, without I/O. server/tfstate.py serves it."""
