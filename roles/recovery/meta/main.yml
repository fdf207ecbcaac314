dependencies: [_common]
