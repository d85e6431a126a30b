# shellcheck shell=bash
# shellcheck disable=SC2317 # traps and wait_until call functions
# A cluster of processes on this machine's loopback, for the scripts beside this one. Their arguments are WITAN and DIRECTORY.
# The nodes a and b are schedulers, and c, d and e are workers. All processes end with the script.
set -u
unset WITAN_ADDRESS WITAN_TOKEN
witan=$1
mkdir -p "$2" && dir=$(cd "$2" && pwd) || exit 1
step=starting # for the message after a failure
nodes="a b c d e"
declare -A pid=() port=() public_port=()

say() {
	if [ -t 1 ] && [ -z "${NO_COLOR:-}" ]; then printf '\n\033[1m%s\033[0m\n' "$*"; else printf '\n== %s\n' "$*"; fi
}

fail() {
	echo "demo: $*" >&2
	exit 1
}

# Agents and keepers with an argument in our directory. Jobs end with their keeper.
list_own_processes() {
	local process words
	for process in /proc/[0-9]*; do
		mapfile -d '' -t words <"$process/cmdline" || continue
		case ${words[0]-} in "$witan" | witan) [[ "${words[*]}" == *"$dir/"* ]] && echo "${process#/proc/}" ;; esac
	done 2>/dev/null
}

clean_up() {
	local code=$? remaining log
	trap '' INT TERM HUP
	trap - EXIT
	exec 2>/dev/null # bash reports every job that is killed
	while mapfile -t remaining < <(list_own_processes) && [ ${#remaining[@]} -gt 0 ]; do
		kill -9 "${remaining[@]}"
		sleep 0.02
	done
	case $code in
	0) ;;
	130) echo "demo interrupted while $step" ;;
	*)
		echo "demo failed while $step; logs: $dir/*/log"
		for log in "$dir"/?/log; do
			grep -E '^witan: |Z (warn|error) ' "$log" | tail -n 2 | sed "s/^[^ ]*Z //; s/^/${log: -5:1}: /"
		done
		code=1
		;;
	esac
	exit "$code"
}
trap clean_up EXIT
trap 'exit 130' INT TERM HUP

wait_until() { # wait_until SECONDS COMMAND…
	local limit=$((SECONDS + $1))
	shift
	while ! "$@" >/dev/null 2>&1; do
		[ $SECONDS -lt $limit ] || return 1
		sleep 0.05
	done
}

at() { "$witan" "${@:2}" --socket="$dir/$1/witan.sock"; }          # at NODE WITAN_COMMAND…
run() { "$witan" run --socket="$dir/$1/witan.sock" -- "${@:2}"; } # run NODE COMMAND…
log_has() { grep -q "$2" "$dir/$1/log"; }
has_ended() { ! kill -0 "${pid[$1]}"; }
sees_director() { [[ $(at "$1" status -o json) == *"\"director\":\"$2\""* ]]; } # sees_director NODE DIRECTOR
can_fail_over() { at a director -o jsonl | grep -q '"survives":"tolerates the loss of any 1"'; }

logged_members() { # logged_members NODE VIEW SIZE: the latest Members block of that size; fails if there is none
	awk -v view="$2: " -v size="$3" '
		index($0, "  " view) || $0 ~ "info +" view { block = ""; inside = 1 }
		inside && /^Members \{size:/ { block = "" }
		inside { block = block $0 "\n" }
		inside && /^\]/ { inside = 0; if (block ~ "size:" size ",") found = block }
		END { printf "%s", found; exit found == "" }' "$dir/$1/log"
}

find_free_ports() { # find_free_ports COUNT: the first of so many free ports in a row. Those 1000 and 2000 above are free too.
	local first each pattern
	while :; do
		first=$((12000 + RANDOM % 18000))
		pattern=
		for each in $(seq $first $((first + $1 - 1))); do
			pattern+=$(printf '|%04X|%04X|%04X' "$each" $((each + 1000)) $((each + 2000)))
		done
		grep -qiE ":(${pattern#|}) " /proc/net/{tc,ud}p{,6} 2>/dev/null || break
	done
	echo "$first"
}

set_flags() { # set_flags NODE: its settings, in `flags`. The keyring is beside keys.conf.
	flags=(--config="$dir/keys.conf" --name="$1" --data_dir="$dir/$1" --private_port="${port[$1]}"
		--private_ip_selector=127.0.0.1/32 --slots=4 --log=stderr --socket="$dir/$1/witan.sock"
		--public_port="${public_port[$1]:-0}" --public_bind_to_any=no)
	if [ -x "$dir/$1.peers" ]; then
		flags+=(--discovery=exec --discovery_exec="$dir/$1.peers")
	else
		flags+=(--discovery=static --seeds="127.0.0.1:${port[a]},127.0.0.1:${port[b]}")
	fi
}

start_node() {
	local role=worker flags
	case $1 in a | b) role=scheduler ;; esac
	mkdir -p "$dir/$1"
	set_flags "$1"
	"$witan" $role "${flags[@]}" >>"$dir/$1/log" 2>&1 &
	pid[$1]=$!
	disown
}

start_cluster() {
	local node next
	step="creating the cluster"
	if ! { rm -rf "$dir" && mkdir "$dir"; }; then fail "cannot empty $dir"; fi
	[ "$(printf %s "$dir/a/keeper.sock" | wc -c)" -le 107 ] || fail "the path $dir is too long for a socket; move the clone to a shorter one"
	next=$(find_free_ports 7)
	for node in $nodes; do port[$node]=$((next++)); done
	public_port=([a]=$next [b]=$((next + 1)))
	"$witan" init --shared-key --no-start --cluster=demo --config="$dir/witan.conf" --data_dir="$dir/a" \
		--private_ip_selector=127.0.0.1/32 --private_port="${port[a]}" >"$dir/init.log" 2>&1 ||
		fail "$(grep . "$dir/init.log" || echo "cannot write to $dir; is its disk full?")"
	: >"$dir/keys.conf"
	for node in $nodes; do start_node "$node"; done
	step="waiting until the nodes know each other"
	for node in $nodes; do wait_until 20 logged_members "$node" all 5 || fail "$node does not see five members"; done
	wait_until 20 logged_members a schedulers 2 || fail "a does not see two schedulers"
	step="waiting for a director"
	wait_until 20 log_has a 'director is a' || fail "a is not the director"
	for node in c d e; do
		wait_until 20 log_has "$node" 'registered runner with database' || fail "$node is not registered"
	done
	wait_until 30 can_fail_over || fail "no failover would be possible"
}

stop_nodes() { # stop_nodes NODE…
	local node
	step=stopping
	for node; do kill "${pid[$node]}"; done
	for node; do wait_until 10 has_ended "$node" || fail "$node does not stop"; done
}
