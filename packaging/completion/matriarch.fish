# fish completion for matriarch and patronictl: the commands and their options, and files where a file is wanted.
function __matriarch_words
    set -l typed (commandline -opc)
    set -l words (string join ' ' -- $typed[2..-1] | string replace -r -- '^(-c|--config-file) \S+' '')
    $typed[1] commands --complete "$words" 2>/dev/null
end
for program in matriarch patronictl
    complete -c $program -f -a '(__matriarch_words)'
    complete -c $program -s c -l config-file -r -F -d 'node configuration file'
end
