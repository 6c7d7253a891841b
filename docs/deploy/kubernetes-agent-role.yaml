# What a run needs to start agent pods (docs/guides/kubernetes.md), beside its rights over the pods under test.
# A user with this Role can become root on every node. Grant it only in a cluster for tests.
apiVersion: v1
kind: Namespace
metadata:
  name: roulette-agents
  labels:
    pod-security.kubernetes.io/enforce: privileged  # `baseline` refuses hostPID
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: roulette-agents, namespace: roulette-agents}
rules:
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [create, get, update, delete]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, create]  # `create` is used only with dryRun=All, to check Pod Security
  - apiGroups: [""]
    resources: [pods/exec]
    verbs: [create, get]  # `get` lets kubectl use WebSockets
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: roulette-agents, namespace: roulette-agents}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: roulette-agents}
subjects:
  - {apiGroup: rbac.authorization.k8s.io, kind: User, name: chaos-tester}  # replace with your user
---
# Only for lose-node, which reads a node's labels and addresses.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: roulette-agents}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: roulette-agents}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: roulette-agents}
subjects:
  - {apiGroup: rbac.authorization.k8s.io, kind: User, name: chaos-tester}  # replace with your user
