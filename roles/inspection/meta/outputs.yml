inspection_found:
  from: main
  description: "The host's `differences`, and the areas that are `unchecked`."
