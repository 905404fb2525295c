/** Writes a value as YAML in a random layout. Not every layout is valid, or keeps the value. */
import type { Choose } from './choices.suite.ts';

export type Value = string | Value[] | { [key: string]: Value };

export function randomYaml(value: Value, choose: Choose): string {
  const start = choose(['', '', '---', '%YAML 1.1\n---', '# note', '\ufeff']);
  const end = choose(['\n', '\n', '', '\n...\n', '\n---\n']);
  return (start + writeBlock(value, 0, choose) + end).replaceAll('\n', choose(['\n', '\n', '\r\n', '\r']));
}

function writeBlock(value: Value, indent: number, choose: Choose): string {
  const newLine = `\n${' '.repeat(indent)}`;
  if (typeof value === 'string' && choose([true, false, false, false]))
    return ` ${choose(['|-', '>-', '|-#note', '>- # note'])}${newLine}${value}`;
  if (typeof value === 'string' || choose([true, false, false])) {
    const text = writeFlow(value, indent, choose);
    const comment = /["'\]}]$/.test(text) ? choose(['#note', '\t# note']) : ' # note';
    return choose([' ', ' ', newLine]) + text + choose(['', ' ', comment, '\n# note']);
  }
  if (Array.isArray(value))
    return value.map((item) => `${newLine}- ${writeBlock(item, indent + 2, choose).trimStart()}`).join('');
  const entries = Object.entries(value).map(
    ([key, item]) =>
      `${newLine}${choose([key, key, `"${key}"`, `${key} `])}:${writeBlock(item, indent + 2, choose)}`,
  );
  return entries.join('');
}

function writeFlow(value: Value, indent: number, choose: Choose): string {
  const newLine = (): string => `\n${' '.repeat(Math.max(0, choose([0, indent - 4, indent - 2, indent])))}`;
  const gap = (): string =>
    choose(['', ' ', newLine(), `#note${newLine()}`, `${newLine()}\t`, `\n# note${newLine()}`]);
  if (typeof value === 'string') {
    const wrapped = value.replaceAll(' ', () => choose([' ', newLine(), `${newLine()}\t`]));
    const quoted = [
      `'${wrapped.replaceAll("'", "''")}'`,
      `"${wrapped.replaceAll("'", choose(["'", "\\'"]))}"`,
    ];
    return (
      choose(['', '', '', '', '!!str ', '!custom ', '&anchor ']) +
      choose(value.includes('#') ? quoted : [value, ...quoted])
    );
  }
  const items = Array.isArray(value)
    ? value.map((item) => writeFlow(item, indent, choose))
    : Object.entries(value).map(
        ([key, item]) =>
          choose([`${key}: `, `"${key}":`, `${key}:${newLine()}`]) + writeFlow(item, indent, choose),
      );
  const text =
    items.map((item) => gap() + item).join(choose([',', `${newLine()},`])) +
    choose(['', newLine(), `,${gap()}`]);
  return Array.isArray(value) ? `[${text}]` : `{${text}}`;
}
