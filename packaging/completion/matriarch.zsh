#compdef matriarch patronictl
# zsh completion: the commands and their options, and files where a file is wanted.
local program=$words[1] state line context
local -A opt_args
_arguments '(-c --config-file)'{-c,--config-file}'[node configuration file]:file:_files' '*::command:->words'
[[ $state == words ]] || return
compadd -- $($program commands --complete "${words[1,CURRENT-1]}" 2>/dev/null) || _default
