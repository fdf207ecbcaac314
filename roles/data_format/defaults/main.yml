data_format_recorded: 1
