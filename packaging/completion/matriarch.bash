# bash completion for matriarch and patronictl: commands, options, members, and files where a file is wanted.
# Directories are marked as such, so that one can go on into them.
_matriarch_files() {
  compopt -o filenames 2>/dev/null
  COMPREPLY+=($(compgen -f -- "$1"))
}
# Of the cluster that the line is about: the program and its global options stand before the command.
_matriarch_members() {
  local name
  while IFS= read -r name; do
    [[ $name == "$1"* ]] && COMPREPLY+=("$(printf %q "$name")")
  done < <(timeout 2 "${COMP_WORDS[@]:0:$2}" list -f tsv 2>/dev/null | tail -n +2 | cut -f 2)
}
_matriarch() {
  COMPREPLY=()
  local word=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD-1]} command= i
  local commands="status list topology history events dsn version query switchover failover restart rolling-restart reload reinit pause resume maintenance flush
    demote-cluster promote-cluster remove wait show-config edit-config generate hash-password why why-no-leader what-if rules"
  [ "${1##*/}" = patronictl ] || commands="$commands run witness store create invite join leave member doctor checks config report hba rotate-password tls route drain upgrade-minor upgrade-major backup restore operation"
  for ((i = 1; i < COMP_CWORD; i++)); do
    case ${COMP_WORDS[i]} in
      -c|--config-file|-d|--dcs|--dcs-url) i=$((i + 1)) ;;
      -*) ;;
      *) command=${COMP_WORDS[i]}; break ;;
    esac
  done
  case $previous in
    -c|--config-file|--apply|--replace|-o|--output|--ca-file|--cert-file|run|witness|--validate-config|-i|--ignore-listen-port|-p|--print|--generate-sample-config|--generate-config) _matriarch_files "$word"; return ;;
    -f|--format) COMPREPLY=($(compgen -W "pretty tsv json yaml yml" -- "$word")); return ;;
    -r|--role) COMPREPLY=($(compgen -W "leader primary standby-leader replica standby any" -- "$word")); return ;;
    --candidate|--leader|--primary|--member) [ -z "$command" ] || _matriarch_members "$word" "$i"; return ;;
    --for) [ "$command" != dsn ] || COMPREPLY=($(compgen -W "app bulk subscription jdbc" -- "$word"))
      [ "$command" = wait ] || return
      COMPREPLY=($(compgen -W "primary writable leader= streaming= streaming=all protected sync no-pending-restart timeline>= paused resumed verdict=ok" -- "$word")); return ;;
  esac
  if [ -z "$command" ]; then
    case $word in
      -*)
        local global="-c --config-file -d --dcs-url -k --insecure --help"
        [ "${1##*/}" = patronictl ] || global="$global --version --validate-config --ignore-listen-port --print --generate-sample-config --generate-config --dsn --form-new-cluster"
        COMPREPLY=($(compgen -W "$global" -- "$word")) ;;
      *)
        COMPREPLY=($(compgen -W "$commands" -- "$word"))
        [ "${1##*/}" = patronictl ] || _matriarch_files "$word" ;;
    esac
    return
  fi
  local options= step= at=$i
  if [ "$command" = store ]; then
    for ((i = i + 1; i < COMP_CWORD; i++)); do
      case ${COMP_WORDS[i]} in -*) ;; *) step=${COMP_WORDS[i]}; break ;; esac
    done
    case $step:$word in
      snapshot:[!-]*|snapshot:|restore:[!-]*|restore:) _matriarch_files "$word"; return ;;
    esac
  fi
  case $command in
    status) options="--json --format --quiet --events --probe-timeout --watch -W" ;;
    list) options="--extended --site --timestamp --format --json --watch -W" ;;
    topology) options="--json --watch -W" ;;
    history) options="--format --json" ;;
    events) options="--since --audit --follow --json" ;;
    dsn) options="--role --member --all --for --json" ;;
    version) options="--json" ;;
    query) options="--role --member --command --file --username --password --dbname --format --delimiter --json --watch -W" ;;
    switchover) options="--leader --primary --candidate --site --scheduled --force --dry-run --json" ;;
    failover) options="--candidate --site --risk-two-primaries --force --dry-run --json" ;;
    restart) options="--role --any --scheduled --pg-version --pending --timeout --force --dry-run --json" ;;
    reload) options="--role --force --dry-run --json" ;;
    reinit) options="--force --from-leader --wait --timeout --dry-run --json" ;;
    pause) options="--wait --for --reason --dry-run --json" ;;
    resume) options="--wait --dry-run --json" ;;
    drain) options="--timeout --end --for --reason --dry-run --json" ;;
    maintenance) options="--for --reason --dry-run --json on off" ;;
    flush) options="--role --force --dry-run --json restart switchover" ;;
    demote-cluster) options="--host --port --restore-command --primary-slot-name --timeout --force --dry-run --json" ;;
    promote-cluster) options="--timeout --force --dry-run --json" ;;
    remove) options="--format --force --dry-run --json" ;;
    wait) options="--for --timeout --stable --json" ;;
    show-config) options="--json" ;;
    edit-config) options="--quiet --set --pg --apply --replace --force --dry-run --json" ;;
    why) options="-n --json --cluster" ;;
    why-no-leader) options="--json" ;;
    what-if|hash-password) options="--json" ;;
    rules) options="--markdown --json" ;;
    generate) options="haproxy pgbouncer pgpool vip-manager prometheus-alerts grafana --output --reload --follow --remember --router --console --auth-database --unprivileged --forget-after --from --port --lag --ca-file --cert-file --database --haproxy --address --interface" ;;
    run) options="--form-new-cluster" ;;
    create) options="--vip --failover --backup-repo --from-backup --drill --stanza --superuser --to --to-name --timeline --backup --backup-option --port --from --tls-name --name --site --address --data-dir --bin-dir --no-start --dry-run --json" ;;
    join) options="--token --replace --witness --port --tls-name --name --site --address --data-dir --bin-dir --no-start --dry-run --json" ;;
    invite) options="--json" ;;
    member) options="--cluster --force --dry-run --json" ;;
    checks) options="--json" ;;
    config) options="--force --dry-run --strict --json" ;;
    report) options="-o --output --json" ;;
    hba) options="--before --first --allow-lock-out --cluster --force --dry-run --json" ;;
    rotate-password) options="--password-file --without --timeout --allow-plain-http --cluster --force --dry-run --json --attached" ;;
    doctor) options="--cluster --json" ;;
    leave) options="--force --json" ;;
    tls) options="status renew --tls-name --json" ;;
    route) options="pgbouncer haproxy vip --port --address --tls-name --interface --remove --name --dry-run --json" ;;
    operation) options="show follow stop resume tables --json" ;;
    rolling-restart) options="--since --force --dry-run --json --attached" ;;
    backup) options="setup now list verify --repo --option --stanza --type --member --force --json" ;;
    restore) options="--to --to-name --timeline --backup --beside --member --finish --rollback --without --dry-run --force --attached" ;;
    upgrade-major) options="--to --bin-dir --check --keep-back --finish --rollback --without --dry-run --force --attached" ;;
    upgrade-minor) options="--to --force --dry-run --json --attached" ;;
    store)
      case $step in
        "") options="status add remove move snapshot restore recover force-new-cluster" ;;
        move) options="--to --set --finish --rollback --without --dry-run --force --attached" ;;
        status|add) options="--json" ;;
        restore) options="--all-keys --force --json" ;;
        remove|snapshot) options="--force --json" ;;
        recover|force-new-cluster) options="--risk-two-primaries --force --json" ;;
      esac ;;
  esac
  COMPREPLY=($(compgen -W "$options --help" -- "$word"))
  case $command:$word in
    *:-*) ;;
    restart:*|reload:*|reinit:*|maintenance:*|why:*|what-if:*) _matriarch_members "$word" "$at" ;;
  esac
}
complete -F _matriarch matriarch patronictl
