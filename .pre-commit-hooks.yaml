# Entries are judged together, so the hook reads lilyq.ini, lily.toml or else
# definitions.json, or the files that `args` names, and not only those that a
# commit changes. With the variable, it would check a broker instead.
- id: lilyq-lint
  name: lilyq lint
  description: finds queue entries that are wrong, lose messages or stall
  entry: env -u LILYQ_MANAGEMENT_URL lilyq lint
  language: system
  files: (?i)\.(ini|json|toml)$
  pass_filenames: false
- id: lilyq-lint-definitions
  name: lilyq lint of definitions
  description: checks RabbitMQ definitions files wherever they are, one by one
  entry: sh -c 'for file; do lilyq lint -- "$file" || failed=1; done; exit ${failed:-0}' sh
  language: system
  files: (?i)definitions\.json$
