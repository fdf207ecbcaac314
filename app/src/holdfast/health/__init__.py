"""`holdfast health`: diagnoses the whole deployment and suggests a command for each problem."""
