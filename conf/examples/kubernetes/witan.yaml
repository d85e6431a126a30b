# Three schedulers with persistent volumes, and a worker on every node. See README.md.
apiVersion: v1
kind: ConfigMap
metadata:
  name: witan
  labels: {app: witan}
data:
  witan.conf: |
    [node]
    data_dir = /var/lib/witan/data
    [network]
    public_names = api, api.witan, api.witan.svc, api.witan.svc.cluster.local
    [discovery]
    discovery = kubernetes
    kubernetes_service = all-pods
    kubernetes_scheduler_service = scheduler-pods
    [store]
    bootstrap_expect = 3
    [log]
    log = stderr
---
# Headless services for discovery. They include unready pods, or the first pods would wait for each other.
apiVersion: v1
kind: Service
metadata:
  name: all-pods
  labels: {app: witan}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: witan}
  ports:
    - {name: rpc, port: 8081}
---
apiVersion: v1
kind: Service
metadata:
  name: scheduler-pods
  labels: {app: witan}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: witan, role: scheduler}
  ports:
    - {name: rpc, port: 8081}
---
# The API and the dashboard. Schedulers are unready while the cluster is degraded, but must stay reachable.
apiVersion: v1
kind: Service
metadata:
  name: api
  labels: {app: witan}
spec:
  publishNotReadyAddresses: true
  selector: {app: witan, role: scheduler}
  ports:
    - {name: https, port: 8080}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: witan
  labels: {app: witan}
---
# The only permissions a node needs. Without watch, it polls more often until it has joined.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: witan
  labels: {app: witan}
rules:
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: witan
  labels: {app: witan}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: witan
subjects:
  - kind: ServiceAccount
    name: witan
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: scheduler
  labels: {app: witan, role: scheduler}
spec:
  replicas: 3
  serviceName: scheduler-pods
  # Start all pods together: bootstrap needs three schedulers.
  podManagementPolicy: Parallel
  # A rolling update of parallel pods would delete a healthy one while another is down. README.md has the steps.
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels: {app: witan, role: scheduler}
  template:
    metadata:
      labels: {app: witan, role: scheduler}
    spec:
      serviceAccountName: witan
      enableServiceLinks: false
      terminationGracePeriodSeconds: 90 # to end jobs, copy their checkpoints and hand over
      shareProcessNamespace: true # the pause container reaps orphaned processes
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch # keeps the modes of the key files
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: witan, role: scheduler}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: witan, role: scheduler}
      containers:
        - name: witan
          image: witan:0.7.0
          # A new scheduler starts from the shared credentials, and issues its own certificate.
          # It runs no jobs, because jobs in a pod can read the pod's files.
          command:
            - sh
            - -ec
            - |
              file=/var/lib/witan/data/credentials
              test -s $file || install -D -m 600 /etc/witan/credentials $file
              exec witan scheduler --in_process_worker=no
          # Evictions and updates continue only once the cluster tolerates a failure again.
          readinessProbe:
            exec:
              command: [sh, -c, witan director | grep -q tolerates]
            timeoutSeconds: 5
          resources:
            requests: {cpu: 100m, memory: 64Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: etc, mountPath: /etc/witan, readOnly: true}
            - {name: data, mountPath: /var/lib/witan}
      volumes:
        - name: etc
          projected:
            defaultMode: 0440
            sources:
              - configMap: {name: witan}
              - secret: {name: witan-credentials}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: scheduler
  labels: {app: witan, role: scheduler}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: witan, role: scheduler}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: worker
  labels: {app: witan, role: worker}
spec:
  selector:
    matchLabels: {app: witan, role: worker}
  template:
    metadata:
      labels: {app: witan, role: worker}
    spec:
      serviceAccountName: witan
      enableServiceLinks: false
      terminationGracePeriodSeconds: 90 # to end jobs, copy their checkpoints and hand over
      shareProcessNamespace: true
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: witan
          image: witan:0.7.0
          # A pod cannot throttle its jobs, so by default a job with --cpu would wait for another worker.
          # Nor can it create the namespaces that isolate them, so its users have to trust each other.
          args: [worker, --invite_file=/etc/witan/invite, --require_cpu_limit=no, --job_isolation=no]
          readinessProbe:
            exec:
              command: [witan, status, --ready]
            timeoutSeconds: 5
          lifecycle:
            preStop: # the data directory goes with the pod, so move the results to the schedulers
              exec:
                command: [witan, node, leave, --yes, --deadline=0s, --wait]
          resources:
            # Jobs run in this container, and the worker offers them its limits. Keep the requests
            # equal, or the pod is among the first to be evicted.
            requests: {cpu: "1", memory: 2Gi}
            limits: {cpu: "1", memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: etc, mountPath: /etc/witan, readOnly: true}
            - {name: data, mountPath: /var/lib/witan}
      volumes:
        - name: etc
          projected:
            defaultMode: 0440
            sources:
              - configMap: {name: witan}
              - secret: {name: witan-invite}
        - name: data
          emptyDir: {}
---
# Only witan pods may connect to the private ports. Any pod may reach the API, which needs a token.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: witan
  labels: {app: witan}
spec:
  podSelector:
    matchLabels: {app: witan}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app: witan}
      ports:
        - {port: 8081}
        - {port: 9081}
        - {port: 9081, protocol: UDP}
        - {port: 10081}
        - {port: 10081, protocol: UDP}
    - ports:
        - {port: 8080}
