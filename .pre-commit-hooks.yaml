# Entries are judged together, so this hook finds the files itself, and does not
# read only the files that a commit changes.
- id: lilyq-lint
  name: lilyq lint
  description: finds queue entries that are wrong, lose messages or stall
  entry: .packaging/hooks/lint entries
  language: script
  files: (?i)\.(ini|json|toml)$
  pass_filenames: false
- id: lilyq-lint-definitions
  name: lilyq lint of definitions
  description: checks RabbitMQ definitions files wherever they are, one by one
  entry: .packaging/hooks/lint definitions
  language: script
  files: (?i)definitions\.json$
