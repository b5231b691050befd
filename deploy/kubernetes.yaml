# A three-server ensemble. Clients in the same namespace connect to zoowalk-client:2181.
#
#     kubectl apply --filename deploy/kubernetes.yaml
#     kubectl rollout status statefulset/zoowalk
#     kubectl rollout restart statefulset/zoowalk     # after changing zoo.cfg
#
# Build the image from deploy/Dockerfile, and set its name below to match your registry.

# Each server has a stable name, such as zoowalk-0.zoowalk. Its peers must be able to resolve it before it is ready.
apiVersion: v1
kind: Service
metadata:
  name: zoowalk
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: zoowalk }
  ports:
    - { name: followers, port: 2888 }
    - { name: votes, port: 3888 }
---
# Balances clients over the servers that are ready.
apiVersion: v1
kind: Service
metadata:
  name: zoowalk-client
spec:
  selector: { app: zoowalk }
  ports:
    - { name: client, port: 2181 }
---
# The quorum and election ports have no authentication: a pod that reaches them can join, and receives all the data.
# Only a network plugin that supports NetworkPolicy enforces this. Add a rule for the admin or metrics port if you need one.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: zoowalk
spec:
  podSelector:
    matchLabels: { app: zoowalk }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 2181 }]
    - ports: [{ port: 2888 }, { port: 3888 }]
      from:
        - podSelector:
            matchLabels: { app: zoowalk }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: zoowalk
data:
  zoo.cfg: |
    dataDir=/data
    tickTime=2000
    initLimit=10
    syncLimit=5
    autopurge.purgeInterval=24
    # A pod's address changes when it is replaced, but its name does not.
    quorumListenOnAllIPs=true
    server.1=zoowalk-0.zoowalk:2888:3888;2181
    server.2=zoowalk-1.zoowalk:2888:3888;2181
    server.3=zoowalk-2.zoowalk:2888:3888;2181
---
# Draining a node evicts one server at a time and waits for it to return, so a quorum stays available.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: zoowalk
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: zoowalk }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: zoowalk
spec:
  serviceName: zoowalk
  replicas: 3
  # Start all pods together, because a single pod has no quorum and would never become ready. Updates still replace
  # one server at a time, each after the previous one is ready.
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate }
  selector:
    matchLabels: { app: zoowalk }
  template:
    metadata:
      labels: { app: zoowalk }
    spec:
      # Keep the servers on separate machines, so that one machine failure cannot cost the ensemble its quorum.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: zoowalk }
      securityContext: { runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000 }
      containers:
        - name: zoowalk
          image: zoowalk
          # The pod zoowalk-0 is server 1.
          command: [sh, -c]
          args:
            - echo $((${HOSTNAME##*-} + 1)) >/data/myid && exec zoowalk server /conf/zoo.cfg
          ports:
            - { name: client, containerPort: 2181 }
            - { name: followers, containerPort: 2888 }
            - { name: votes, containerPort: 3888 }
          # A server is ready when `srvr` reports a mode other than read-only. Until then it gets no clients, and no
          # other server is restarted.
          # There is no liveness probe: a server exits on a fatal error, and one that is waiting for a quorum must not
          # be killed.
          readinessProbe:
            exec:
              command:
                - bash
                - -c
                - exec 3<>/dev/tcp/127.0.0.1/2181 && printf srvr >&3 && grep ^Mode <&3 | grep -qv read-only
            periodSeconds: 5
            timeoutSeconds: 5
          # The data tree lives on the heap (see site/operations/ensemble.md), and by default Node.js would use only
          # part of the memory limit for it. The remainder is for off-heap buffers, including up to 128 MiB for a stalled
          # follower or disk.
          env:
            - { name: NODE_OPTIONS, value: --max-old-space-size=700 }
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: conf, mountPath: /conf }
      volumes:
        - name: conf
          configMap: { name: zoowalk }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
