/**
 * Reads commands, flags, variables and settings from the generated references. The lint keeps those pages
 * equal to the code, so no program has to print its help.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The name of an option that a command describes, or the list of its shared options. */
const OPTION_NAMES = /^ {2}(?:-\w, )?--[\w-]+|^Shared options: .*(?:\n +--.*)*/gm;
const FLAG = /--[\w-]+/g;
const VARIABLE = /RINGWATCH_\w+/g;
const ALIAS = /^Usage: [a-z -]+\|([a-z-]+) /gm;
/** A flag with its variable, or a runtime setting. The last cell of a shared flag lists its apps. */
const ROW = /^\| `([\w.-]+)` \|(?: `(RINGWATCH_\w+)`)?.*\| (.*) \|$/gm;
const APPS = 'agent, broker, config-sync, visualization-gateway';

export function readCommands(checkout: string): string[] {
  return readSections(checkout, 'cli.md').flatMap(({ title, text }) => {
    // Variables are listed without their command, because the page describes a shared option only once.
    const variables = (text.match(VARIABLE) ?? []).map((name) => `variable ${name}`);
    if (title === 'Shared options') return variables;
    const aliases = Array.from(text.matchAll(ALIAS), ([, alias]) => `alias ${alias}`);
    const flags = text.match(OPTION_NAMES)?.join(' ').match(FLAG) ?? [];
    const command = `command ${title}`;
    return [command, ...[...aliases, ...flags].map((name) => `${command} ${name}`), ...variables];
  });
}

export function readFlags(checkout: string): string[] {
  return readSections(checkout, 'flags.md').flatMap(({ title, text }) =>
    Array.from(text.matchAll(ROW)).flatMap(([, name, variable, lastCell = '']) => {
      if (variable === undefined) return [`setting ${name}`];
      const apps = title === 'Shared flags' ? lastCell.replace(/^all$/, APPS).split(', ') : [title];
      return apps.map((app) => `flag ${app} ${name} ${variable}`);
    }),
  );
}

function readSections(checkout: string, page: string): { title: string; text: string }[] {
  const [, ...sections] = readFileSync(join(checkout, 'docs/reference', page), 'utf8').split(/^## /m);
  return sections.map((text) => ({ title: text.slice(0, text.indexOf('\n')), text }));
}
