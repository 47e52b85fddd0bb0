import type { CommandWords, FlagWords } from './words.ts';

export const SHELLS = ['bash', 'zsh', 'fish'] as const;
export type Shell = (typeof SHELLS)[number];

/** Returns the completion script for a shell. */
export function completionScript(shell: Shell, words: readonly CommandWords[]): string {
  switch (shell) {
    case 'bash':
      return bash(words);
    case 'zsh':
      return zsh(words);
    case 'fish':
      return fish(words);
  }
}

const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

/** Finds the command in `first`, the words before the cursor. (Not `path`: zsh ties that name to PATH.) */
function pathFinder(words: readonly CommandWords[], first: string): string {
  const paths = words.filter(({ path }) => path !== '').map(({ path }) => quoted(path));
  return `  reached=''
  for word in ${first}; do
    case "$reached\${reached:+ }$word" in
      ${paths.join('|')}) reached="$reached\${reached:+ }$word" ;;
      *) break ;;
    esac
  done`;
}

const namesOf = (flags: readonly FlagWords[], value: FlagWords['value']): string =>
  flags
    .filter((flag) => flag.value === value)
    .map(({ name }) => name)
    .join('|');

function bash(words: readonly CommandWords[]): string {
  const valued = (value: FlagWords['value']): string =>
    [...new Set(words.flatMap(({ flags }) => namesOf(flags, value).split('|')))]
      .filter((name) => name !== '')
      .join('|');
  const cases = words.map(({ path, commands, flags, choices }) => {
    const plain = [...commands.map(({ name }) => name), ...choices].join(' ');
    return `    ${quoted(path)}) plain=${quoted(plain)} flags=${quoted(flags.map(({ name }) => name).join(' '))} ;;`;
  });
  return `# Completion of keelson for bash.
_keelson() {
  local current="\${COMP_WORDS[COMP_CWORD]}" previous="\${COMP_WORDS[COMP_CWORD - 1]}" reached word plain flags
  COMPREPLY=()
  case "$previous" in
    ${valued('file')}) compopt -o filenames; COMPREPLY=($(compgen -f -- "$current")); return ;;
    ${valued('directory')}) compopt -o filenames; COMPREPLY=($(compgen -d -- "$current")); return ;;
    ${valued('text')}) return ;;
  esac
${pathFinder(words, `"\${COMP_WORDS[@]:1:COMP_CWORD-1}"`)}
  case "$reached" in
${cases.join('\n')}
  esac
  if [[ "$current" == -* ]]; then COMPREPLY=($(compgen -W "$flags" -- "$current"))
  elif [[ -n "$plain" ]]; then COMPREPLY=($(compgen -W "$plain" -- "$current"))
  else compopt -o filenames; COMPREPLY=($(compgen -f -- "$current")); fi
}
complete -F _keelson keelson
`;
}

function zsh(words: readonly CommandWords[]): string {
  const described = (name: string, help: string): string =>
    quoted(`${name.replaceAll(':', '\\:')}:${help.replaceAll('\n', ' ')}`);
  const cases = words.map(({ path, commands, flags, choices }) => {
    const plain = [...commands.map(({ name, help }) => described(name, help)), ...choices.map((each) => quoted(each))];
    return `    ${quoted(path)})
      plain=(${plain.join(' ')})
      flags=(${flags.map(({ name, help }) => described(name, help)).join('\n        ')}) ;;`;
  });
  const valued = (value: FlagWords['value']): string =>
    [...new Set(words.flatMap(({ flags }) => namesOf(flags, value).split('|')))]
      .filter((name) => name !== '')
      .join('|');
  return `#compdef keelson
# Completion of keelson for zsh.
_keelson() {
  local reached word
  local -a plain flags
  case "\${words[CURRENT - 1]}" in
    ${valued('file')}) _files; return ;;
    ${valued('directory')}) _files -/; return ;;
    ${valued('text')}) return ;;
  esac
${pathFinder(words, `"\${(@)words[2,CURRENT - 1]}"`)}
  case "$reached" in
${cases.join('\n')}
  esac
  if [[ "\${words[CURRENT]}" == -* ]]; then _describe -o flag flags
  elif (( \${#plain} )); then _describe command plain
  else _files; fi
}
if [ "\${funcstack[1]}" = "_keelson" ]; then _keelson "$@"; else compdef _keelson keelson; fi
`;
}

function fish(words: readonly CommandWords[]): string {
  const lines = words.flatMap(({ path, commands, flags, choices }) => {
    const when = `-n ${quoted(`__keelson_at ${quoted(path)}`)}`;
    return [
      ...(commands.length + choices.length > 0 ? [`complete -c keelson ${when} -f`] : []),
      ...commands.map(({ name, help }) => `complete -c keelson ${when} -a ${name} -d ${forFish(help)}`),
      ...choices.map((choice) => `complete -c keelson ${when} -a ${choice}`),
      ...flags.map(
        ({ name, help, value }) =>
          `complete -c keelson ${when} -l ${name.slice(2)}${{ none: '', file: ' -r -F', directory: " -x -a '(__fish_complete_directories)'", text: ' -x' }[value]} -d ${forFish(help)}`,
      ),
    ];
  });
  const paths = words.filter(({ path }) => path !== '').map(({ path }) => quoted(path));
  return `# Completion of keelson for fish.
function __keelson_at --description 'Whether the line is at this command'
    set -l path
    for word in (commandline -opc)[2..-1]
        set -l longer (string join ' ' $path $word)
        contains -- "$longer" ${paths.join(' ')}; or break
        set path $path $word
    end
    test "$path" = "$argv[1]"
end
${lines.join('\n')}
`;
}

/** Quotes text for fish: inside single quotes, a quote or a backslash is escaped with a backslash. */
const forFish = (text: string): string =>
  `'${text.replaceAll('\\', '\\\\').replaceAll("'", "\\'").replaceAll('\n', ' ')}'`;
