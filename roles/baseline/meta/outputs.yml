baseline_kernel_outdated:
  from: compare
  description: Whether the loaded or the saved kernel settings differ from the inventory's.
