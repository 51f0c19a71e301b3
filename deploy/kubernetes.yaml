# Three nodes with TLS and tokens. docs/containers.md makes the namespace and the secret.
apiVersion: v1
kind: Service
metadata: { name: nodes, namespace: raftkv }
spec:
  clusterIP: None
  # A node is ready only after it has found the others by these names.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: raftkv }
  ports: [{ name: https, port: 8001 }]
---
apiVersion: v1
kind: Service
metadata: { name: kv, namespace: raftkv }
spec:
  selector: { app.kubernetes.io/name: raftkv }
  ports: [{ name: https, port: 8001 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: raftkv, namespace: raftkv }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: raftkv }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: raftkv, namespace: raftkv }
spec:
  serviceName: nodes
  replicas: 3
  # In order, the first pod would wait for a majority, and the second for the first.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: raftkv }
  template:
    metadata:
      labels: { app.kubernetes.io/name: raftkv }
    spec:
      automountServiceAccountToken: false
      # A service named raftkv would add variables that look like settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: raftkv }
      containers:
        - name: raftkv
          image: example.invalid/raftkv:0.1.0
          args: [serve, --stay]
          # The settings of a bucket, if there is one: see docs/backup.md.
          envFrom: [{ secretRef: { name: raftkv-bucket, optional: true } }]
          env:
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: RAFTKV_ID, value: $(POD) }
            - { name: RAFTKV_ADVERTISE, value: "https://$(POD).nodes.raftkv.svc:8001" }
            - name: RAFTKV_CLUSTER
              value: raftkv-0=https://raftkv-0.nodes.raftkv.svc:8001,raftkv-1=https://raftkv-1.nodes.raftkv.svc:8001,raftkv-2=https://raftkv-2.nodes.raftkv.svc:8001
            - { name: RAFTKV_HEAL, value: "on" }
            # The root of a volume belongs to root, and may hold lost+found.
            - { name: RAFTKV_DATA, value: /raftkv/data/node }
            - { name: RAFTKV_BACKUP_DIR, value: /raftkv/backups/node }
            - { name: RAFTKV_SECRET_FILE, value: /raftkv/secret/secret }
            - { name: RAFTKV_ROOT_TOKEN_FILE, value: /raftkv/secret/root.token }
            - { name: RAFTKV_TLS_HOSTS, value: kv.raftkv.svc }
            # The quota follows this. Keep it equal to the requested memory, which no cgroup shows.
            - { name: RAFTKV_MEMORY_BYTES, value: "1073741824" }
            # For the command line in a pod.
            - { name: RAFTKV_ENDPOINTS, value: $(RAFTKV_ADVERTISE) }
            - { name: RAFTKV_TOKEN_FILE, value: /raftkv/secret/root.token }
          ports: [{ name: https, containerPort: 8001 }]
          # No startup or liveness probe: the port is closed while a node reads its data, and while
          # --stay keeps it from a restart that would do harm. Probes need neither TLS nor a token.
          readinessProbe:
            httpGet: { path: /readyz, port: 8001 }
            periodSeconds: 2
            timeoutSeconds: 2
          resources:
            requests: { cpu: 500m, memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /raftkv/data }
            - { name: backups, mountPath: /raftkv/backups }
            - { name: secret, mountPath: /raftkv/secret, readOnly: true }
      volumes:
        - name: secret
          # 0440
          secret: { secretName: raftkv, defaultMode: 288 }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 4Gi }
    # 25 backups of a full store, or fewer and their log. They outlive a lost data volume.
    - metadata: { name: backups }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 4Gi }
