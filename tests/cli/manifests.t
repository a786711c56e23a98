#!/bin/bash
#
# YAML and the topology operator's manifests are not read, and the advice works.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

cat >rendered <<'END'
# apiVersion: rabbitmq.com/v1beta1
apiVersion: v1
kind: ConfigMap
data:
  rabbitmq.conf: |
    [queue:mail]
---
apiVersion: rabbitmq.com/v1beta1
kind: RabbitmqCluster
---
END
cp rendered cluster.yaml
printf '%s\n' 'kind: Queue' "apiVersion: 'rabbitmq.com/v1beta1'" 'spec: {name: mail}' >>rendered

# recognised PLACE NAME ARGUMENT...
recognised() {
    run "$lilyq" "${@:3}"
    exits 2 "$2 is refused"
    has "$err" "$1: is a Kubernetes manifest for RabbitMQ's topology operator" 'as what it is'
    has "$err" "'lilyq export " 'with a way to a file'
    hasnt "$err" convert 'and no other'
}

recognised rendered:12 'the output of kustomize' plan rendered
recognised '<stdin>:12' 'the same from a pipe' plan - <rendered
printf '%s\n' 'kind: List' 'items:' '- apiVersion: rabbitmq.com/v1alpha1' '  kind: SuperStream' >list.toml
recognised list.toml:3 'a list under any name' plan list.toml
"$lilyq" init -q >lilyq.ini
"$lilyq" plan -q -o kubernetes --cluster rabbit | jq -c . >list.json
recognised list.json:1 "lilyq's own list" lint list.json
recognised '<stdin>:1' 'JSON from a pipe' plan - <list.json
jq '.items[]' list.json >documents.json
recognised documents.json:2 'a JSON document for each resource' plan documents.json
recognised documents.json:2 'an earlier file' diff --against documents.json
jq .items list.json >array.json
recognised array.json:3 'a JSON array' plan array.json

echo '; apiVersion: rabbitmq.com/v1beta1' | cat - lilyq.ini >commented.ini
run "$lilyq" plan commented.ini
exits 0 'entries may mention a manifest'
echo '{"deployment": {"apiVersion": "rabbitmq.com/v1beta1"}, "queues": []}' >application.json
run "$lilyq" plan application.json
exits 0 'or have one beside them'

printf '%s\n' '---' 'exchanges:' '- name: events' >definitions.yaml
run "$lilyq" plan definitions.yaml
has "$err" 'convert it to JSON' 'definitions in YAML can be converted'
cat definitions.yaml definitions.yaml >two.yaml
printf '%s\n' 'rabbitmq:' '  replicaCount: 3' >values.yaml
printf '%s\n' 'apiVersion: apps/v1' 'kind: Deployment' >deployment.yaml
for file in two values deployment; do
    run "$lilyq" plan $file.yaml
    has "$err" 'looks like YAML, which lilyq does not read: it takes queue entries' \
        "converting $file.yaml would not help"
done
run "$lilyq" plan cluster.yaml
hasnt "$err" 'topology operator' 'a RabbitmqCluster is no topology'

done_testing
