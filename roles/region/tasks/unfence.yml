# The inverse of fence, as long as the other region was not promoted under that epoch.
- name: Lift the fence
  holdfast_command:
    argv: [region, unfence, "--epoch={{ region_epoch | int }}"]
  register: __region_unfenced
  # 3: the region is active again, but the node named in the output needs repair.
  failed_when: __region_unfenced.rc not in [0, 3]
