inspection_expected: {units: [], compose_files: []}
