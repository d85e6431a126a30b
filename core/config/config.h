/* The node's configuration. One table defines all settings.
 *
 * Each entry of CONFIG_SETTINGS generates a typed field of struct config, a flag
 * (`--private_port=8081` or `--private-port 8081`), an environment variable (WITAN_PRIVATE_PORT), a
 * key in the file, and its lines in --help, conf/witan.conf and `witan config show`.
 *
 * Precedence is flag, environment, file, default, whatever order the sources are read in. Within
 * one source, repeating a list appends to it; repeating anything else is an error.
 *
 * Functions that take `error` fail with ERR_USAGE and a one-line message: the location, the problem
 * and, for a typo, a suggestion. */
#pragma once

#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "core/proto/listing.h"
#include "core/proto/view.h"

#define CONFIG_ERROR_MAX 512u /* size of an error message, including the NUL */

/* Setting flags. SHARED: must be equal on all nodes, and is part of the fingerprint. RELOAD: can
 * change without a restart. SECRET: is never displayed. PAIRS: a list of name=value,
 * which only commas separate. IGNORED: is accepted, but has no effect and is not documented. */
enum { PLAIN = 0, SHARED = 1, RELOAD = 2, SECRET = 4, PAIRS = 8, IGNORED = 16 };

/* Setting types:
 *
 *   NUMBER  an integer from `min` to `max`
 *   SIZE    bytes from `min` to `max`, such as `64MiB`
 *   FLAG    yes or no
 *   TEXT    a string of `min` to `max` bytes
 *   CHOICE  one of a fixed set of values
 *   SET     any number of a fixed set of values
 *   LIST    strings, `max` bytes in total
 *   CIDRS   up to `max` address ranges
 *   HOSTS   up to `max` host[:port] entries
 *   IP      one address, or empty
 *
 * LIST, CIDRS and HOSTS are stored as one comma-separated string.
 *
 * The columns are: section, type, name, default, min, max, flags, description. */
/* clang-format off */
#define CONFIG_SETTINGS(X)                                                                         \
	X(node, SET, role, "worker", 1, 0, PLAIN,                                                  \
	  "Roles of this node: scheduler, worker, scheduler,worker or member")                     \
	X(node, TEXT, name, "", 0, NAME_MAX_LEN, PLAIN,                                            \
	  "Node name in listings and logs; empty: the host name")                                  \
	X(node, TEXT, cluster_id, "", 0, CLUSTER_ID_MAX_LEN, PLAIN,                                \
	  "Cluster id, which must match the keyring; empty: taken from the keyring")               \
	X(node, TEXT, data_dir, "", 0, CONFIG_PATH_MAX, PLAIN,                                     \
	  "Directory for the node's state; empty: /var/lib/witan/ROLE")                            \
	X(node, TEXT, config, "", 0, CONFIG_PATH_MAX, PLAIN,                                       \
	  "Configuration file; empty: /etc/witan/witan.conf, if it exists")                        \
	X(node, NUMBER, slots, "0", 0, SLOTS_MAX, RELOAD,                                          \
	  "Jobs that this worker runs at once; 0: one per CPU")                                    \
	X(node, NUMBER, cpus, "0", 0, 65536, RELOAD,                                               \
	  "CPU cores that jobs can reserve; 0: detect them, within cgroup limits")                 \
	X(node, SIZE, memory, "0", 0, UINT64_C(1) << 50, RELOAD,                                   \
	  "Memory that jobs can reserve; 0: detect it, within cgroup limits")                      \
	X(node, NUMBER, cpu_overcommit_percent, "100", 1, 10000, RELOAD,                           \
	  "Share of the CPU cores that is offered; 200 lets jobs reserve each twice")              \
	X(node, NUMBER, memory_overcommit_percent, "100", 1, 10000, RELOAD,                        \
	  "Share of the memory that is offered; 90 leaves a tenth for the system")                 \
	X(node, LIST, resources, "", 0, 1024, RELOAD,                                              \
	  "Counts: gpu=2,licence=10; devices: gpu:1,gpu:4-5; accelerators or auto detects GPUs")   \
	X(node, LIST, labels, "", 0, LABELS_MAX_LEN, RELOAD | PAIRS,                               \
	  "Node labels for job placement: name=value,...")                                         \
	X(node, TEXT, zone, "", 0, NAME_MAX_LEN, RELOAD,                                           \
	  "Failure zone of this machine; voters are spread across zones")                          \
	X(node, TEXT, event_handler, "", 0, CONFIG_PATH_MAX, RELOAD,                               \
	  "Command to run for each user event, and for queries that are not built in")             \
	X(network, CIDRS, private_ip_selector, "", 0, CIDRS_MAX, PLAIN,                            \
	  "CIDR ranges that select the private address; empty: select it automatically")           \
	X(network, NUMBER, private_port, "8081", 1, 65535, PLAIN,                                  \
	  "TCP port for RPC between nodes; gossip uses this +1000 and +2000, TCP and UDP")         \
	X(network, IP, advertise_ip, "", 0, 0, PLAIN,                                              \
	  "Address that peers connect to, if it differs from the private address (NAT)")           \
	X(network, NUMBER, packet_max, "1400", 576, PACKET_MAX, PLAIN,                             \
	  "Maximum datagram size in bytes; lower it on networks with a small MTU")                 \
	X(network, NUMBER, public_port, "8080", 0, 65535, PLAIN,                                   \
	  "HTTPS port of the API and the dashboard on a scheduler; 0: none in the whole cluster")  \
	X(network, FLAG, public_bind_to_any, "yes", 0, 1, PLAIN,                                   \
	  "Serve HTTPS on all interfaces; no: only on the private address")                        \
	X(network, LIST, public_names, "", 0, 4096, RELOAD,                                        \
	  "Additional host names and addresses for the generated certificate")                     \
	X(network, LIST, public_proxies, "", 0, 1024, RELOAD,                                      \
	  "Addresses or CIDR ranges of load balancers, which must send a PROXY v2 header")         \
	X(network, TEXT, public_cert_file, "", 0, CONFIG_PATH_MAX, RELOAD,                         \
	  "PEM certificate chain for HTTPS; empty: generate a certificate")                        \
	X(network, TEXT, public_key_file, "", 0, CONFIG_PATH_MAX, RELOAD,                          \
	  "PEM private key of public_cert_file")                                                   \
	X(discovery, SET, discovery, "multicast", 1, 0, PLAIN,                                     \
	  "Any of multicast, static, dns, file, aws, gcp, azure, kubernetes, exec, store; or none") \
	X(discovery, HOSTS, seeds, "", 0, SEEDS_MAX, RELOAD,                                       \
	  "Nodes to join: host[:port],...; enables static discovery")                              \
	X(discovery, HOSTS, dns_names, "", 0, SEEDS_MAX, RELOAD,                                   \
	  "DNS names of nodes: name[:port] or _service._tcp.name,...; enables dns discovery")      \
	X(discovery, TEXT, discovery_file, "", 0, CONFIG_PATH_MAX, RELOAD,                         \
	  "File with one host[:port] per line, watched for changes; enables file discovery")       \
	X(discovery, TEXT, invite_file, "", 0, CONFIG_PATH_MAX, PLAIN, \
	  "File with an invite to a secure cluster; a node without credentials enrols with it") \
	X(discovery, LIST, multicast_group, "", 0, 256, PLAIN,                                     \
	  "Multicast groups for beacons; empty: 224.2.2.3, or ff15::7769:7461:6e for IPv6")        \
	X(discovery, NUMBER, multicast_port, "54327", 1, 65535, PLAIN,                             \
	  "UDP port for multicast beacons")                                                        \
	X(discovery, NUMBER, multicast_ttl, "32", 0, 255, PLAIN,                                   \
	  "Hop limit of multicast beacons; 0: this machine only")                                  \
	X(discovery, LIST, multicast_interfaces, "", 0, 256, PLAIN,                                \
	  "Network interfaces for beacons; empty: the one with the private address")               \
	X(discovery, NUMBER, discovery_every_s, "60", 1, 3600, RELOAD,                             \
	  "Longest interval between cloud API polls after joining; extended in large clusters")    \
	X(discovery, LIST, aws_tags, "", 0, CLOUD_TAGS_MAX, PAIRS,                                 \
	  "EC2 tags that all instances of the cluster have: name=value,...")                       \
	X(discovery, TEXT, aws_scheduler_tag, "", 0, CLOUD_TAGS_MAX, PLAIN,                        \
	  "Additional EC2 tag of the schedulers; empty: any instance may be a scheduler")          \
	X(discovery, TEXT, aws_service, "", 0, AWS_SERVICE_MAX, PLAIN,                             \
	  "ECS service whose tasks are nodes; use instead of aws_tags")                            \
	X(discovery, TEXT, aws_scheduler_service, "", 0, AWS_SERVICE_MAX, PLAIN,                   \
	  "ECS service whose tasks are schedulers")                                                \
	X(discovery, TEXT, aws_cluster, "", 0, AWS_SERVICE_MAX, PLAIN,                             \
	  "ECS cluster of these services; empty: this task's cluster")                             \
	X(discovery, TEXT, aws_region, "", 0, AWS_REGION_MAX, PLAIN,                               \
	  "AWS region to search; empty: AWS_REGION, or else this machine's region")                \
	X(discovery, TEXT, aws_endpoint, "", 0, CONFIG_PATH_MAX, PLAIN,                            \
	  "URL of the EC2, ECS and STS APIs; empty: the standard AWS endpoints")                   \
	X(discovery, TEXT, aws_metadata, "http://169.254.169.254", 1, CONFIG_PATH_MAX, PLAIN,      \
	  "URL of the EC2 instance metadata service")                                              \
	X(discovery, LIST, gcp_labels, "", 0, CLOUD_TAGS_MAX, PAIRS,                               \
	  "GCP labels that all instances of the cluster have: name=value,...")                     \
	X(discovery, TEXT, gcp_scheduler_label, "", 0, CLOUD_TAGS_MAX, PLAIN,                      \
	  "Additional GCP label of the schedulers; empty: any instance may be a scheduler")        \
	X(discovery, TEXT, gcp_project, "", 0, CLOUD_NAME_MAX, PLAIN,                              \
	  "GCP project to search; empty: this machine's project")                                  \
	X(discovery, LIST, gcp_zones, "all", 1, 256, PLAIN,                                        \
	  "GCP zones to search: all, own (this machine's zone) or a list of names")                \
	X(discovery, TEXT, gcp_endpoint, "https://compute.googleapis.com", 1, CONFIG_PATH_MAX,     \
	  PLAIN,                                                                                   \
	  "URL of the Compute Engine API")                                                         \
	X(discovery, TEXT, gcp_metadata, "http://169.254.169.254", 1, CONFIG_PATH_MAX, PLAIN,      \
	  "URL of the GCP metadata server")                                                        \
	X(discovery, LIST, azure_tags, "", 0, CLOUD_TAGS_MAX, PAIRS,                               \
	  "Azure tags on the network interfaces of all machines of the cluster: name=value,...")   \
	X(discovery, TEXT, azure_scheduler_tag, "", 0, CLOUD_TAGS_MAX, PLAIN,                      \
	  "Additional Azure tag of the schedulers; empty: any machine may be a scheduler")         \
	X(discovery, TEXT, azure_scale_set, "", 0, CLOUD_NAME_MAX, PLAIN,                          \
	  "Azure scale set whose machines are nodes; use instead of azure_tags")                   \
	X(discovery, TEXT, azure_scheduler_scale_set, "", 0, CLOUD_NAME_MAX, PLAIN,                \
	  "Azure scale set whose machines are schedulers")                                         \
	X(discovery, TEXT, azure_subscription, "", 0, CLOUD_NAME_MAX, PLAIN,                       \
	  "Azure subscription id; empty: this machine's subscription")                             \
	X(discovery, TEXT, azure_resource_group, "", 0, CLOUD_NAME_MAX, PLAIN,                     \
	  "Azure resource group to search; empty: this machine's group")                           \
	X(discovery, TEXT, azure_client_id, "", 0, CLOUD_NAME_MAX, PLAIN,                          \
	  "Client id of the Azure identity to use, if there are several; empty: AZURE_CLIENT_ID")  \
	X(discovery, TEXT, azure_endpoint, "https://management.azure.com", 1, CONFIG_PATH_MAX,     \
	  PLAIN,                                                                                   \
	  "URL of the Azure Resource Manager API")                                                 \
	X(discovery, TEXT, azure_metadata, "http://169.254.169.254", 1, CONFIG_PATH_MAX, PLAIN,    \
	  "URL of the Azure instance metadata service")                                            \
	X(discovery, TEXT, discovery_exec, "", 0, CONFIG_PATH_MAX, PLAIN,                          \
	  "Command for exec discovery, with an absolute path; must print one IP[:port] per "     \
	  "line")                                                                                  \
	X(discovery, TEXT, kubernetes_service, "", 0, KUBERNETES_NAME_MAX, PLAIN,                  \
	  "Headless Kubernetes service that selects all nodes")                                    \
	X(discovery, TEXT, kubernetes_scheduler_service, "", 0, KUBERNETES_NAME_MAX, PLAIN,        \
	  "Headless Kubernetes service that selects the schedulers")                               \
	X(discovery, TEXT, kubernetes_pods, "", 0, CLOUD_TAGS_MAX, PLAIN,                          \
	  "Labels that the pods of all nodes have: name=value,...; use instead of a service")      \
	X(discovery, TEXT, kubernetes_namespace, "", 0, KUBERNETES_NAME_MAX, PLAIN,                \
	  "Namespace to search; empty: read from the file `namespace` next to the token file")     \
	X(discovery, TEXT, kubernetes_api, "", 0, CONFIG_PATH_MAX, PLAIN,                          \
	  "URL of the API server, https://host:port; empty: taken from the pod's environment")     \
	X(discovery, TEXT, kubernetes_token_file,                                                  \
	  "/var/run/secrets/kubernetes.io/serviceaccount/token", 1, CONFIG_PATH_MAX, PLAIN,        \
	  "Service account token for the API server; read again for every request")                \
	X(discovery, TEXT, kubernetes_ca_file,                                                     \
	  "/var/run/secrets/kubernetes.io/serviceaccount/ca.crt", 0, CONFIG_PATH_MAX, PLAIN,       \
	  "CA certificate for verifying the API server; empty: the system's trusted CAs")          \
	X(gossip, CHOICE, failure_detection, "default", 0, 0, PLAIN,                               \
	  "Timing profile: default, or fast, which probes and gossips four times as often")        \
	X(gossip, NUMBER, tolerated_pause_ms, "0", 0, 600000, PLAIN,                               \
	  "Longest pause that is never taken for a failure; 0: about two probe intervals")        \
	X(gossip, NUMBER, probe_every_ms, "1000", 10, 60000, SHARED,                               \
	  "Interval between the failure detection probes that a healthy node sends")               \
	X(gossip, NUMBER, probe_timeout_ms, "500", 5, 60000, SHARED,                               \
	  "Longest wait for a probe's reply before probing indirectly; adapts to round-trip "      \
	  "times")                                                                                 \
	X(gossip, NUMBER, suspicion_alpha, "4", 1, 20, SHARED,                                     \
	  "Timeout of a confirmed suspicion: alpha * log10(members) * probe_every_ms / 4")         \
	X(gossip, NUMBER, suspicion_beta, "6", 1, 20, SHARED,                                      \
	  "Timeout of an unconfirmed suspicion: beta * alpha * log10(members) * probe_every_ms")   \
	X(gossip, NUMBER, gossip_every_ms, "200", 10, 60000, SHARED,                               \
	  "Interval between gossip rounds while there are updates to spread")                      \
	X(gossip, NUMBER, log_members_max, "256", 1, MEMBERS_MAX, RELOAD,                          \
	  "Above this many members, log only the changes and the count instead of the full list")  \
	X(store, CHOICE, store, "embedded", 0, 0, SHARED,                                          \
	  "Storage back end for the cluster state: embedded, etcd or dynamodb")                    \
	X(store, LIST, etcd_hosts, "", 0, 4096, PLAIN,                                             \
	  "etcd members as host:port or URL, separated by spaces or commas")                       \
	X(store, TEXT, etcd_ca_file, "", 0, CONFIG_PATH_MAX, PLAIN,                                \
	  "CA certificate for verifying etcd; empty: the system's trusted CAs")                    \
	X(store, TEXT, etcd_cert_file, "", 0, CONFIG_PATH_MAX, PLAIN,                              \
	  "PEM client certificate for etcd")                                                       \
	X(store, TEXT, etcd_key_file, "", 0, CONFIG_PATH_MAX, PLAIN,                               \
	  "PEM private key of etcd_cert_file")                                                     \
	X(store, TEXT, etcd_user, "", 0, 255, PLAIN,                                               \
	  "etcd user name; empty: do not authenticate")                                            \
	X(store, TEXT, etcd_password, "", 0, 255, SECRET,                                          \
	  "Password of etcd_user")                                                                 \
	X(store, TEXT, dynamodb_table, "witan", 3, 255, PLAIN,                                     \
	  "DynamoDB table; `witan store init` creates it")                                         \
	X(store, TEXT, dynamodb_region, "", 0, AWS_REGION_MAX, PLAIN,                              \
	  "AWS region of the table; empty: aws_region, AWS_REGION, or else this machine's region") \
	X(store, TEXT, dynamodb_endpoint, "", 0, CONFIG_PATH_MAX, PLAIN,                           \
	  "URL of the DynamoDB API; empty: the standard AWS endpoint")                             \
	X(store, NUMBER, bootstrap_expect, "0", 0, 64, PLAIN,                                      \
	  "Number of schedulers that bootstrap a new cluster; 0: bootstrap where `witan init` "    \
	  "ran")                                                                                   \
	X(store, NUMBER, heartbeat_ms, "50", 5, 10000, SHARED,                                     \
	  "Raft leader heartbeat interval")                                                        \
	X(store, NUMBER, election_ms, "300", 20, 60000, SHARED,                                    \
	  "Minimum Raft election timeout; grows with measured delays; at least 3 * heartbeat_ms")  \
	X(store, NUMBER, voters, "3", 1, 5, SHARED,                                                \
	  "Target number of Raft voters: 1, 3 or 5")                                               \
	X(store, LIST, witnesses, "any", 1, 1024, RELOAD,                                          \
	  "Workers that may be witnesses: any, none or full node ids")                             \
	X(store, FLAG, spread, "no", 0, 1, SHARED,                                                 \
	  "Never put two voters on one machine; no: allow it if there are too few machines")       \
	X(store, FLAG, shrink_on_stop, "no", 0, 1, PLAIN,                                          \
	  "Let stopping voters shrink the quorum; a restart then needs the last one to stop")      \
	X(store, NUMBER, replace_after_s, "600", 1, 86400, SHARED,                                 \
	  "Time until a dead replica is dropped, and a witness may replace a scheduler")           \
	X(store, NUMBER, confirm_after_s, "30", 0, 86400, PLAIN,                                   \
	  "Time without a quorum before `witan director confirm-loss` is allowed; 0: none")        \
	X(store, CHOICE, on_stop, "auto", 0, 0, RELOAD,                                            \
	  "On stopping the director: hold (long pause), hand-over, auto (short; none in a "        \
	  "cloud)")                                                                                \
	X(store, NUMBER, hold_timeout_s, "10", 0, 31536000, RELOAD,                                \
	  "Longest pause for a stopped director; 0: no limit. The default is 900 with "            \
	  "on_stop = hold")                                                                        \
	X(store, FLAG, preferred, "no", 0, 1, PLAIN,                                               \
	  "Switch the director role over to this scheduler after a failover")                      \
	X(store, NUMBER, max_state_level, "0", 0, 1000, PLAIN,                                     \
	  "Highest state level that this scheduler allows, to keep a downgrade open; 0: no limit") \
	X(jobs, NUMBER, lease_s, "60", 1, 86400, RELOAD,                                           \
	  "Time for which a worker keeps restartable jobs running without contact to the "         \
	  "director")                                                                              \
	X(jobs, NUMBER, kill_after_s, "10", 0, 3600, RELOAD,                                       \
	  "Time from SIGTERM to SIGKILL when a job is stopped, up to half of lease_s; 0: none")    \
	X(jobs, NUMBER, restart_grace_s, "90", 0, 3600, RELOAD,                                    \
	  "Time for which jobs survive a restart of their node; 0: lease_s")                       \
	X(jobs, NUMBER, outage_grace_s, "900", 0, 86400, RELOAD,                                   \
	  "Longest time that a job survives a scheduler crash or awaits a lost worker; 0: lease_s") \
	X(jobs, NUMBER, planned_outage_grace_s, "3600", 0, 86400, RELOAD,                          \
	  "Time for which jobs survive an orderly stop that loses the quorum; 0: as after a "      \
	  "crash")                                                                                 \
	X(jobs, NUMBER, long_running_after_s, "86400", 1, 31536000, RELOAD, \
	  "Age from which a job that has outlasted its estimate is not expected to end soon") \
	X(jobs, TEXT, health_check, "", 0, CONFIG_PATH_MAX, RELOAD,                                \
	  "Shell command that checks this worker; while it fails, the worker gets no new jobs")    \
	X(jobs, NUMBER, health_check_interval_s, "60", 1, 86400, RELOAD,                           \
	  "Time between two runs of health_check")                                                 \
	X(jobs, NUMBER, health_check_timeout_s, "30", 1, 3600, RELOAD,                             \
	  "Time after which health_check is killed and counts as failed")                          \
	X(jobs, TEXT, prolog, "", 0, CONFIG_PATH_MAX, PLAIN, \
	  "Shell command that runs on this worker before each attempt") \
	X(jobs, TEXT, epilog, "", 0, CONFIG_PATH_MAX, PLAIN, \
	  "Shell command that runs on this worker after each attempt") \
	X(jobs, NUMBER, hook_timeout_s, "60", 1, 600, PLAIN, \
	  "Time after which prolog or epilog is killed and counts as failed") \
	X(jobs, FLAG, hook_root, "no", 0, 1, PLAIN, \
	  "Run prolog and epilog as root, in secure mode") \
	X(jobs, FLAG, private_tmpdir, "no", 0, 1, PLAIN, \
	  "Give each attempt its own TMPDIR, which is removed at its end") \
	X(jobs, NUMBER, max_lost_attempts, "5", 0, 1000000, RELOAD,                                \
	  "Attempts lost with their worker or keeper before a job fails; 0: no limit")                                                                           \
	X(jobs, NUMBER, worker_expiry_s, "86400", 0, 31536000, RELOAD,                             \
	  "Time after which the director removes an absent worker without jobs; 0: never")      \
	X(jobs, NUMBER, idle_leave_s, "0", 0, 31536000, RELOAD,                                    \
	  "Time without jobs after which a dedicated worker leaves the cluster; 0: never")         \
	X(jobs, NUMBER, history_jobs, "10000", 100, 1000000, RELOAD,                               \
	  "Done and cancelled jobs that the director keeps, and as many array elements")           \
	X(jobs, NUMBER, history_failed_jobs, "10000", 100, 1000000, RELOAD,                        \
	  "Failed and aborted jobs that the director keeps, and as many array elements")           \
	X(jobs, NUMBER, history_keep_s, "604800", 60, 315360000, RELOAD,                           \
	  "Time after which the director deletes an ended job, even one with --keep")              \
	X(jobs, SIZE, max_output, "0", 0, (1ull << 40), PLAIN,                              \
	  "Output limit per stream, above which the head and the tail are kept; 0: none")       \
	X(jobs, NUMBER, output_keep_s, "0", 0, 31536000, PLAIN,                                    \
	  "Time for which results and output stay; 0: results until they are fetched")             \
	X(jobs, SIZE, spool_max, "0", 0, (1ull << 50), PLAIN,                                      \
	  "Quota for finished jobs' files, and for running jobs' output; 0: a tenth of the disk") \
	X(jobs, FLAG, keep_unpacked, "no", 0, 1, IGNORED, "Has no effect")                         \
	X(jobs, SIZE, files_max, "0", 0, (1ull << 50), PLAIN,                                      \
	  "Total size limit for uploaded files on this node; 0: a tenth of the disk")              \
	X(jobs, FLAG, share_uploads, "yes", 0, 1, RELOAD, \
	  "Let workers pass uploaded files to each other") \
	X(jobs, SIZE, image_cache_max, "0", 0, (1ull << 50), PLAIN,                                \
	  "Size limit for each owner's container images on this node; 0: a tenth of the disk")     \
	X(jobs, CHOICE, job_isolation, "auto", 0, 0, PLAIN,                                        \
	  "Isolate jobs: yes, no or auto (other users' jobs; all in secure mode under systemd)") \
	X(jobs, CHOICE, job_account, "default", 0, 0, PLAIN, \
	  "Unix account of jobs: default (see job_isolation) or submitter, in secure mode") \
	X(jobs, NUMBER, job_min_uid, "1000", 1, INT32_MAX, PLAIN, \
	  "Lowest uid that job_account = submitter accepts") \
	X(jobs, FLAG, job_setuid, "no", 0, 1, PLAIN, \
	  "Let jobs that run as their submitter gain privileges, as ping and sudo do") \
	X(jobs, TEXT, job_subordinate_ids, "auto", 1, 32, PLAIN, \
	  "Unused ids for the users of images: FIRST-LAST, none or auto (if accounts are local)") \
	X(jobs, FLAG, job_root, "no", 0, 1, PLAIN, \
	  "Let admins run jobs as root on this node, with --user root, in secure mode") \
	X(jobs, TEXT, reboot_command, "", 0, CONFIG_PATH_MAX, PLAIN, \
	  "Shell command that root runs for `witan node reboot`, in secure mode; empty: refuse") \
	X(jobs, TEXT, launcher_dir, "/var/lib/witan-launcher", 1, CONFIG_PATH_MAX, PLAIN, \
	  "Directory for the working directories of jobs that run as their submitter or as root") \
	X(jobs, TEXT, job_open_files, "", 0, 32, PLAIN, \
	  "Limit on open files for each process of a job; empty: 1024, or the unit's LimitNOFILE") \
	X(jobs, TEXT, job_locked_memory, "", 0, 32, PLAIN, \
	  "Memory that each process of a job can lock: a size or unlimited; empty: inherited") \
	X(jobs, TEXT, job_stack_size, "", 0, 32, PLAIN, \
	  "Stack limit for each process of a job: a size or unlimited; empty: inherited") \
	X(jobs, FLAG, distributed_execution, "yes", 0, 1, RELOAD,                                  \
	  "Run jobs on all workers; no: only on schedulers")                                       \
	X(jobs, CHOICE, in_process_worker, "auto", 0, 0, PLAIN,                                    \
	  "Run jobs on this scheduler: auto (only while there is no worker), yes or no")           \
	X(jobs, FLAG, join_drained, "no", 0, 1, PLAIN,                                             \
	  "Register with the cluster as drained, and take no jobs until `witan node enable`")      \
	X(jobs, TEXT, job_user, "", 0, NAME_MAX_LEN, PLAIN,                                        \
	  "User that all jobs run as, which turns isolation off, except in secure mode under "     \
	  "systemd")                                                                                \
	X(jobs, TEXT, job_cgroup, "auto", 1, CONFIG_PATH_MAX, PLAIN,                               \
	  "Parent cgroup for jobs: auto (the one that systemd delegates), none or a directory")    \
	X(jobs, FLAG, require_cpu_limit, "yes", 0, 1, PLAIN,                                       \
	  "Take jobs with --cpu only if a cgroup can throttle them; no: else just reserve cores")  \
	X(jobs, TEXT, keeper_socket, "", 0, CONFIG_SOCKET_MAX, PLAIN,                              \
	  "systemd socket that starts the job supervisor; empty: the node starts it directly")     \
	X(log, TEXT, log, "auto", 1, CONFIG_PATH_MAX, PLAIN,                                       \
	  "Log destination: auto (journal, else stderr), journal, stderr or file:PATH")            \
	X(log, CHOICE, log_level, "info", 0, 0, RELOAD,                                            \
	  "Lowest severity to log: error, warn, info or debug")                                    \
	X(log, CHOICE, log_format, "text", 0, 0, PLAIN,                                            \
	  "Log format for stderr and files: text or json")                                         \
	X(client, TEXT, socket, "", 0, CONFIG_SOCKET_MAX, PLAIN,                                   \
	  "Local socket for commands; empty: in data_dir if that is set, else "                    \
	  "/run/witan/ROLE.sock")
/* clang-format on */

enum config_discovery {
	DISCOVER_MULTICAST = 1,
	DISCOVER_STATIC = 2,
	DISCOVER_NONE = 4,
	DISCOVER_AWS = 8,
	DISCOVER_GCP = 16,
	DISCOVER_AZURE = 32,
	DISCOVER_KUBERNETES = 64,
	DISCOVER_EXEC = 128,
	DISCOVER_DNS = 256,
	DISCOVER_FILE = 512,
	DISCOVER_STORE = 1024,
};
/* Platforms that usually replace a stopped node instead of restarting it. */
#define DISCOVER_CLOUDS (DISCOVER_AWS | DISCOVER_GCP | DISCOVER_AZURE | DISCOVER_KUBERNETES)

enum config_store { CONFIG_STORE_EMBEDDED, CONFIG_STORE_ETCD, CONFIG_STORE_DYNAMODB };
enum config_failure_detection { FAILURE_DETECTION_DEFAULT, FAILURE_DETECTION_FAST };
enum config_on_stop { ON_STOP_AUTO, ON_STOP_HOLD, ON_STOP_HAND_OVER };
#define ON_STOP_HOLD_S 900u /* the default of hold_timeout_s with ON_STOP_HOLD */
enum config_in_process { IN_PROCESS_AUTO, IN_PROCESS_YES, IN_PROCESS_NO };
enum config_job_account { JOB_ACCOUNT_DEFAULT, JOB_ACCOUNT_SUBMITTER };
enum config_isolation { ISOLATION_AUTO, ISOLATION_YES, ISOLATION_NO };
enum config_log_format { LOG_FORMAT_TEXT, LOG_FORMAT_JSON };

/* The source of a value, in order of increasing precedence. Only `witan config show` has values
 * from the cluster's policy (policy.h). */
enum config_origin { ORIGIN_DEFAULT, ORIGIN_FILE, ORIGIN_ENVIRONMENT, ORIGIN_FLAG, ORIGIN_CLUSTER };

enum setting_id {
#define X(section, type, name, default_value, min, max, flags, help) SETTING_##name,
	CONFIG_SETTINGS(X)
#undef X
		SETTING_COUNT
};

#define CONFIG_FIELD_NUMBER(name, max) uint32_t name
#define CONFIG_FIELD_SIZE(name, max)   uint64_t name
#define CONFIG_FIELD_FLAG(name, max)   bool name
#define CONFIG_FIELD_TEXT(name, max)   char name[(max) + 1]
#define CONFIG_FIELD_CHOICE(name, max) uint32_t name /* index of the choice */
#define CONFIG_FIELD_SET(name, max)    uint32_t name /* bit mask of choices */
#define CONFIG_FIELD_LIST(name, max)   char name[(max) + 1]
#define CONFIG_FIELD_CIDRS(name, max)  char name[(max)*48 + 1]
#define CONFIG_FIELD_HOSTS(name, max)  char name[(max)*CONFIG_HOST_MAX + 1]
#define CONFIG_FIELD_IP(name, max)     char name[ADDR_TEXT_LEN]

struct config {
#define X(section, type, name, default_value, min, max, flags, help) CONFIG_FIELD_##type(name, max);
	CONFIG_SETTINGS(X)
#undef X
	uint8_t origin[SETTING_COUNT];      /* enum config_origin */
	uint32_t line[SETTING_COUNT];       /* line number, for ORIGIN_FILE */
	char path[CONFIG_PATH_MAX + 1];     /* the file that was parsed last */
	char key_path[CONFIG_PATH_MAX + 1]; /* of the cluster's key, once a command has read it */
	/* The first error that config_parse_needed() skipped, or "". config_check() reports it. */
	char skipped_error[CONFIG_ERROR_MAX];
};

enum setting_type {
	TYPE_NUMBER,
	TYPE_SIZE,
	TYPE_FLAG,
	TYPE_TEXT,
	TYPE_CHOICE,
	TYPE_SET,
	TYPE_LIST,
	TYPE_CIDRS,
	TYPE_HOSTS,
	TYPE_IP,
};

struct setting {
	enum setting_id id;
	const char *name;
	const char *section;
	const char *default_value;
	const char *help;
	const char *const *choices; /* for CHOICE and SET; NULL-terminated */
	uint64_t min;
	uint64_t max;
	size_t offset; /* of the field in struct config */
	size_t size;
	enum setting_type type;
	uint8_t flags;
};

const struct setting *config_setting(enum setting_id id);
/* Look up a setting by name or alias, ignoring case and treating '-' as '_'. NULL if unknown. */
const struct setting *config_find(const char *name);

/* Set every setting to its default. */
void config_init(struct config *c);
/* Apply the text of a configuration file; `path` is recorded but not opened. On failure the lines
 * before the bad one are already applied, so the caller must discard `c`. */
MUST_USE enum err config_parse_file(struct config *c, const char *path, struct bytes text,
				    char error[CONFIG_ERROR_MAX]);
/* What a program that uses only a few settings needs of the file. */
struct config_needs {
	const enum setting_id *settings; /* ends with SETTING_COUNT */
	bool is_later_file;              /* it may have settings that this version lacks */
};
/* The same, but an invalid line is an error only if it names a needed setting, or seems meant to.
 * Other invalid lines are skipped, so that they do not stop a program to which they do not matter. */
MUST_USE enum err config_parse_needed(struct config *c, const char *path, struct bytes text,
				      struct config_needs needs, char error[CONFIG_ERROR_MAX]);
/* Apply the WITAN_* variables of the NULL-terminated `environ`. */
MUST_USE enum err config_parse_env(struct config *c, const char *const *environ,
				   char error[CONFIG_ERROR_MAX]);
/* Apply the flags in `argv` that are settings. Everything else is copied, in order, to `rest`,
 * which must hold `argc` entries: positional arguments, other flags, and `--` with all that follows
 * it. */
MUST_USE enum err config_parse_flags(struct config *c, int argc, char *const *argv, char **rest,
				     int *rest_count, char error[CONFIG_ERROR_MAX]);
/* Set one setting by name, with the precedence of `origin`. */
MUST_USE enum err config_set(struct config *c, const char *name, const char *value,
			     enum config_origin origin, char error[CONFIG_ERROR_MAX]);
/* Validate the rules that span several settings. Call after all sources are applied. */
MUST_USE enum err config_check(const struct config *c, char error[CONFIG_ERROR_MAX]);

/* Format a value by name or alias, as a string. Fails with ERR_NOT_FOUND or ERR_TOO_BIG. */
MUST_USE enum err config_get(const struct config *c, const char *name, char *out, size_t size);
/* List each setting's name, value and origin, with secrets redacted. Initializes `listing`; the
 * caller must finalize it. */
void config_show(const struct config *c, struct listing_builder *listing);
/* Return `value`, or a placeholder if the setting is secret. */
const char *config_redact(const struct setting *setting, const char *value);
/* Append all settings' flags and descriptions, for --help. */
MUST_USE enum err config_help(struct buffer *out);
/* Append the text of conf/witan.conf. */
MUST_USE enum err config_write_default(struct buffer *out);
/* Hash the SHARED settings and the protocol version. Nodes that differ must not share work. */
void config_fingerprint(const struct config *c, uint8_t out[16]);
/* The fingerprint's input as text, to report a mismatch: `protocol=1 probe_every_ms=1000 ...`. */
void config_format_shared(const struct config *c, char out[SHARED_SETTINGS_MAX]);
/* Space-separated names of the settings that a reload found changed. Truncated if too long. */
struct config_changes {
	char applied[CONFIG_ERROR_MAX];
	char need_restart[CONFIG_ERROR_MAX]; /* these keep their old value until the next start */
};
/* Copy the RELOAD settings from `updated`, and report all differences. */
void config_reload(struct config *c, const struct config *updated, struct config_changes *changes);

/* --- Derived values --- */
/* The enabled mechanisms, as a mask of enum config_discovery. `seeds` implies static, `dns_names`
 * implies dns, and `discovery_file` implies file. */
uint32_t config_discovery(const struct config *c);
/* True if a stopping director transfers its role instead of holding it. */
bool config_hands_over(const struct config *c);
/* Get the beacon groups, with their port, for a node at `self`. Returns their number. */
uint32_t config_multicast_groups(const struct config *c, struct addr self,
				 struct addr out[MULTICAST_GROUPS_MAX]);
/* The address that peers connect to: `self`, with advertise_ip if that is set. */
struct addr config_advertised(const struct config *c, struct addr self);
uint16_t config_gossip_port(const struct config *c, enum view view);
/* The data directory and the local socket, with defaults applied. */
void config_data_dir(const struct config *c, char out[CONFIG_PATH_MAX + 1]);
void config_socket(const struct config *c, char out[CONFIG_SOCKET_MAX + 1]);
/* Iterate over a LIST, CIDRS or HOSTS value. `cursor` starts at the field. Returns false after the
 * last item. */
bool config_next_item(const char **cursor, struct bytes *item);
uint32_t config_item_count(const char *list);

/* Whether job_isolation = auto covers every job once the cluster is secure. */
bool config_isolates_all_if_secure(const struct config *c);
/* Whether an admin has declared that, with job_isolation = no or a job_user for all jobs. */
bool config_users_trust_each_other(const struct config *c);
