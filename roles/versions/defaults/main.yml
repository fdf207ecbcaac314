versions_known: []
versions_data_format: 1
versions_locked: {}
versions_images: {}
versions_serving: []
versions_to: "{{ to | default('', true) | trim | lower }}"
versions_running: {}
versions_why: ""
versions_judged_file: ""
