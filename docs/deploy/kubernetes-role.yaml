# The permissions that a run and `discover` need for your pods: see docs/guides/kubernetes.md.
#   kubectl --context CONTEXT --namespace NAMESPACE apply -f kubernetes-role.yaml
#   kubectl --context CONTEXT --namespace NAMESPACE create rolebinding roulette \
#     --role roulette --user USER
# Remove the rules that your experiments do not use, and uncomment the one for upgrades if they do.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: roulette
rules:
  # Always: find the pods, and see their containers end and return.
  - {apiGroups: [""], resources: [pods], verbs: [list, watch]}
  # For `workload`: read its selector and its number of replicas.
  - {apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [get]}
  # For evict-pod.
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
  # For delete-pod, and for `replaceable: true`.
  - {apiGroups: [""], resources: [pods], verbs: [delete]}
  # For `upgrade: {image: NAME}`. It lets the user run any image in these pods, with their secrets.
  # - {apiGroups: [""], resources: [pods], verbs: [patch]}
  # For `discover`, and for a file that names only a namespace or a release.
  - {apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [list]}
  - {apiGroups: [""], resources: [services], verbs: [list]}
  # Optional: warn of disruption budgets before a run.
  - {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [list]}
  # Optional: quote the end of the log of a container that dies by itself.
  - {apiGroups: [""], resources: [pods/log], verbs: [get]}
