/** The completion script of each shell: a lookup function with the table, and a walk over the typed words. */
import type { Candidate, CompletionTable } from './completion-table.ts';

interface Entry {
  readonly keys: string[];
  readonly items: readonly string[];
}

/** Formats the candidates, and gives keys with equal candidates one entry. */
function toEntries(table: CompletionTable, format: (candidate: Candidate) => string): Entry[] {
  const entries = new Map<string, Entry>();
  for (const [key, candidates] of table) {
    const items = candidates.map(format);
    const entry = entries.getOrInsertComputed(items.join(' '), () => ({ keys: [], items }));
    entry.keys.push(key);
  }
  return [...entries.values()];
}

function quote(text: string): string {
  return `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

function quoteForFish(text: string): string {
  return `'${text.replaceAll(/['\\]/g, String.raw`\$&`)}'`;
}

/** For bash and zsh. `_ringwatch_walk WORD...` sets `found` to the candidates for the last word. */
function formatSharedFunctions(entries: readonly Entry[]): string {
  const cases = entries.map(
    ({ keys, items }) => `    ${keys.map(quote).join('|')}) found=(${items.join(' ')}) ;;`,
  );
  return `_ringwatch_find() {
  found=()
  case "$1" in
${cases.join('\n')}
    *) return 1 ;;
  esac
}

_ringwatch_walk() {
  local node=ringwatch position=0 flag=
  while [ $# -gt 1 ]; do
    if [ -n "$flag" ]; then
      flag=
    elif [[ $1 == -?* ]]; then
      _ringwatch_find "value $node $1" && flag=$1
    elif [ $position = 0 ] && _ringwatch_find "child $node $1"; then
      node="\${found[*]}"
    else
      position=$((position + 1))
    fi
    shift
  done
  if [[ -n $flag && $1 != --* ]]; then
    _ringwatch_find "value $node $flag"
  elif [[ $1 == --*=* ]]; then
    _ringwatch_find "value $node \${1%%=*}"
  elif [[ $1 == -* ]]; then
    _ringwatch_find "flags $node"
  else
    _ringwatch_find "word $node $position"
  fi
}
`;
}

function formatBash(table: CompletionTable): string {
  return `# Completion of ringwatch for bash: source <(ringwatch completion bash)
${formatSharedFunctions(toEntries(table, ({ word }) => quote(word)))}
_ringwatch() {
  local line=\${COMP_LINE:0:COMP_POINT} typed=() found=() i last=-1 word
  # Readline splits words at = and :, so the parts without a space between them are joined again.
  for ((i = 0; i <= COMP_CWORD; i++)); do
    if [[ $i == 0 || $line == [[:space:]]* ]]; then last=$((last + 1)); fi
    line=\${line#"\${line%%[![:space:]]*}"}
    typed[last]=\${typed[last]-}\${line:0:\${#COMP_WORDS[i]}}
    line=\${line:\${#COMP_WORDS[i]}}
  done
  _ringwatch_walk "\${typed[@]:1}"
  COMPREPLY=()
  for word in \${found[@]+"\${found[@]}"}; do
    if [[ $word == "\${typed[last]#--*=}"* ]]; then COMPREPLY+=("$word"); fi
  done
}

complete -o default -F _ringwatch ringwatch
`;
}

function formatZsh(table: CompletionTable): string {
  const format = ({ word, description }: Candidate): string =>
    quote(description === undefined ? word : `${word}:${description}`);
  return `#compdef ringwatch
# Completion of ringwatch for zsh: source <(ringwatch completion zsh)
${formatSharedFunctions(toEntries(table, format))}
_ringwatch() {
  local -a found
  _ringwatch_walk "\${(@)words[2,CURRENT]}"
  compset -P 1 '--*='
  if (( $#found )); then _describe ringwatch found; else _files; fi
}

# As a file in fpath, this script is the body of the function.
if [[ $funcstack[1] == _ringwatch ]]; then _ringwatch "$@"; else compdef _ringwatch ringwatch; fi
`;
}

function formatFish(table: CompletionTable): string {
  const format = ({ word, description }: Candidate): string =>
    quoteForFish(word) + (description === undefined ? '' : String.raw`\t` + quoteForFish(description));
  const cases = toEntries(table, format).map(({ keys, items }) => {
    const output = items.length === 0 ? 'true' : String.raw`printf '%s\n' ${items.join(' ')}`;
    return `    case ${keys.map(quoteForFish).join(' ')}\n      ${output}`;
  });
  return `# Completion of ringwatch for fish: ringwatch completion fish | source
function __ringwatch_find
  switch $argv[1]
${cases.join('\n')}
    case '*'
      return 1
  end
end

function __ringwatch_complete
  set -l node ringwatch
  set -l position 0
  set -l flag ''
  for word in (commandline -opc)[2..-1]
    if test -n "$flag"
      set flag ''
    else if string match -qr -- '^-.' $word
      __ringwatch_find "value $node $word" >/dev/null; and set flag $word
    else if test $position = 0; and set -l child (__ringwatch_find "child $node $word")
      set node $child
    else
      set position (math $position + 1)
    end
  end
  set -l current (commandline -ct)
  set -l prefix (string match -r -- '^--[^=]*=' "$current")
  set -l key "word $node $position"
  if test -n "$flag"; and not string match -q -- '--*' "$current"
    set key "value $node $flag"
  else if test -n "$prefix"
    set key "value $node "(string trim -r -c = -- $prefix)
  else if string match -q -- '-*' "$current"
    set key "flags $node"
  end
  set -l found (__ringwatch_find $key)
  set -q found[1]; or set found (__fish_complete_path (string replace -r -- '^--[^=]*=' '' "$current"))
  string join -- \\n "$prefix"$found
end

complete -c ringwatch -e
complete -c ringwatch -f -a '(__ringwatch_complete)'
`;
}

export const SCRIPT_FORMATS = { bash: formatBash, zsh: formatZsh, fish: formatFish };
