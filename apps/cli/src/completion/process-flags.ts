/** The flags of the commands that parse their own arguments. */
import { APP_FLAGS } from '@ringwatch/deployment';
import { START_OPTIONS } from '@ringwatch/launcher';
import { SUGGESTIONS } from './suggestions.ts';

interface ProcessFlag {
  readonly word: string;
  readonly values: readonly string[] | undefined;
}

/** Returns undefined for any other command. */
export function listProcessFlags(path: string): ProcessFlag[] | undefined {
  if (path === 'start') return listStartFlags();
  const [, flags] = Object.entries(APP_FLAGS).find(([app]) => app === path) ?? [];
  if (flags === undefined) return undefined;
  return Object.entries(flags).map(([name, kind]) => {
    const choices = typeof kind === 'string' ? [] : kind;
    return { word: `--${name}`, values: kind === 'boolean' ? undefined : choices };
  });
}

function listStartFlags(): ProcessFlag[] {
  const options = Object.entries(START_OPTIONS).filter(([name]) => name !== 'help');
  return options.map(([name, { type }]) => ({
    word: `--${name}`,
    values: type === 'boolean' ? undefined : (SUGGESTIONS[`start --${name}`] ?? []),
  }));
}
