# Three servers that are one ZooKeeper, at zoowalk-client:2181 for the programs in the same namespace.
#
#     kubectl apply --filename deploy/kubernetes.yaml
#     kubectl rollout status statefulset/zoowalk
#     kubectl rollout restart statefulset/zoowalk     # after a change of zoo.cfg
#
# The image is that of deploy/Dockerfile, under the name that your registry gives it.

# Each server has a name of its own: zoowalk-0.zoowalk and so on. The others have to find it before it serves clients.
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
# Clients come to any server that serves.
apiVersion: v1
kind: Service
metadata:
  name: zoowalk-client
spec:
  selector: { app: zoowalk }
  ports:
    - { name: client, port: 2181 }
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
    # The address of a server changes with its pod; its name does not.
    quorumListenOnAllIPs=true
    server.1=zoowalk-0.zoowalk:2888:3888;2181
    server.2=zoowalk-1.zoowalk:2888:3888;2181
    server.3=zoowalk-2.zoowalk:2888:3888;2181
---
# Whoever empties a machine takes one server at a time, and waits until it is back: two of three are always there.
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
  # All at once in the beginning: the first one alone would never be ready. A new version or configuration still goes to
  # one server after the other, each when the last one serves.
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate }
  selector:
    matchLabels: { app: zoowalk }
  template:
    metadata:
      labels: { app: zoowalk }
    spec:
      # Two servers on one machine would fail together.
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
          # It serves when it says in which mode, and can do so for all clients unless that is read-only. Until then no client
          # is sent to it, and no other server is restarted.
          # There is no liveness probe: a server that can't go on ends by itself, and one that waits for the others must not
          # be killed for it.
          readinessProbe:
            exec:
              command:
                - bash
                - -c
                - exec 3<>/dev/tcp/127.0.0.1/2181 && printf srvr >&3 && grep ^Mode <&3 | grep -qv read-only
            periodSeconds: 5
            timeoutSeconds: 5
          # The tree is in memory: see "Memory" in chapter 25. Of the limit, Node.js would take a part only.
          # The rest is for buffers outside the heap, among them up to 128 MiB for a follower or a disk that stalls.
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
