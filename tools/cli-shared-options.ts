/** Finds the options that many help texts repeat, so that the CLI reference describes them once. */

/** An option is shared if this many commands describe it in the same words. */
const COMMANDS_MIN = 3;
/** The flags of an option, and its description with any continuation lines. */
const OPTION = /^ {2}(-\S+(?: \S+)*) {2,}(\S.*(?:\n {6,}\S.*)*)\n/gm;

/** The description of each shared option, by its flags. */
export type SharedOptions = ReadonlyMap<string, string>;

/** If commands describe the same flags differently, only the most frequent description is shared. */
export function findSharedOptions(helps: readonly string[]): SharedOptions {
  const options = helps.flatMap((help) => [...help.matchAll(OPTION)]);
  const byFlags = Map.groupBy(options, ([, flags = '']) => flags);
  const shared = new Map<string, string>();
  for (const flags of [...byFlags.keys()].sort()) {
    const descriptions = (byFlags.get(flags) ?? []).map(([, , description = '']) => unwrap(description));
    const variants = [...Map.groupBy(descriptions, (description) => description)];
    const [commonest] = variants.toSorted(([, a], [, b]) => b.length - a.length);
    if (commonest !== undefined && commonest[1].length >= COMMANDS_MIN) shared.set(flags, commonest[0]);
  }
  return shared;
}

export function formatSharedOptions(shared: SharedOptions, width: number): string {
  const column = Math.max(...Array.from(shared.keys(), (flags) => flags.length)) + 2;
  return Array.from(shared, ([flags, text]) => wrap(flags.padEnd(column), text, width)).join('\n');
}

/** Replaces the shared options of a help text with a list of their names. */
export function withoutSharedOptions(help: string, shared: SharedOptions, width: number): string {
  const names: string[] = [];
  const own = help.replace(OPTION, (option, flags: string, description: string) => {
    if (shared.get(flags) !== unwrap(description)) return option;
    names.push(flags.replace(/^-\w, | [<[].*/g, ''));
    return '';
  });
  if (names.length === 0) return help;
  const list = wrap('Shared options: ', names.join(', '), width);
  return own.replace(/^Options:\n((?: .*\n)*)/m, (block, lines: string) =>
    lines === '' ? `${list}\n` : `${block}\n${list}\n`,
  );
}

function unwrap(text: string): string {
  return text.replaceAll(/\s+/g, ' ');
}

/** Writes the text after the label, and aligns its further lines with the first. */
function wrap(label: string, text: string, width: number): string {
  const lines = text.match(new RegExp(`\\S.{0,${width - label.length - 1}}(?= |$)`, 'g')) ?? [];
  return label + lines.join(`\n${' '.repeat(label.length)}`);
}
