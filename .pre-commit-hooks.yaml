# Entries are judged together, so the hook reads lilyq.ini, lily.toml or else
# definitions.json, or the files that `args` names, and not only those that a
# commit changes.
- id: lilyq-lint
  name: lilyq lint
  description: finds queue entries that are wrong, lose messages or stall
  entry: lilyq lint
  language: system
  files: (?i)\.(ini|json|toml)$
  pass_filenames: false
