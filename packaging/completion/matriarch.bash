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
    --for) [ "$command" != dsn ] || COMPREPLY=($(compgen -W "app bulk subscription jdbc url psycopg asyncpg sqlalchemy django node pgx pgx4" -- "$word"))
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
        COMPREPLY=($(compgen -W "$("$1" commands --complete '' 2>/dev/null)" -- "$word"))
        [ "${1##*/}" = patronictl ] || { COMPREPLY+=($(compgen -W "run witness" -- "$word")); _matriarch_files "$word"; } ;;
    esac
    return
  fi
  local at=$i options
  case ${COMP_WORDS[*]:at:2}:$word in
    "store snapshot":[!-]*|"store snapshot":|"store restore":[!-]*|"store restore":) [ "$COMP_CWORD" = $((at + 1)) ] || { _matriarch_files "$word"; return; } ;;
  esac
  options=$("$1" commands --complete "${COMP_WORDS[*]:at:COMP_CWORD-at}" 2>/dev/null)
  [ "$command" != run ] || options=--form-new-cluster
  COMPREPLY=($(compgen -W "$options" -- "$word"))
  case $command:$word in
    *:-*) ;;
    restart:*|reload:*|reinit:*|maintenance:*|read-only:*|why:*|what-if:*) _matriarch_members "$word" "$at" ;;
  esac
}
complete -F _matriarch matriarch patronictl
