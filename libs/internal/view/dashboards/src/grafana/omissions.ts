/** Lists the options that the converter has left out. */
import { isIgnored } from './ignored-options.ts';
import type { Option } from './option.ts';

export interface ImportNote {
  /** The panel, the row, the variable, or "dashboard". */
  readonly place: string;
  readonly message: string;
}

/** Further notes of one place are only counted. */
const NOTES_MAX = 30;
const NAME_CHARACTERS_MAX = 200;
const VALUE_CHARACTERS_MAX = 60;
const MESSAGE_CHARACTERS_MAX = 1_100;

/**
 * Gives every option inside `root` an outcome, and returns the notes that no earlier call has returned.
 * @param scope `dashboard`, `row`, `variable`, or `panel:` and the panel's type in Grafana.
 */
export function collectOmissions(root: Option, scope: string, name?: string): ImportNote[] {
  const messages = new Set<string>();
  const visit = (option: Option, path: string): void => {
    if (option.outcome === undefined && option.isSet) classify(option, scope, path);
    for (const message of option.messages.splice(0)) messages.add(message.slice(0, MESSAGE_CHARACTERS_MAX));
    if (option.outcome !== undefined) return;
    for (const child of option.children.values())
      visit(child, [path, child.name].filter(Boolean).join('.').slice(0, NAME_CHARACTERS_MAX));
  };
  visit(root, '');
  const listed = [...messages].slice(0, NOTES_MAX);
  if (messages.size > NOTES_MAX) listed.push(`${messages.size - NOTES_MAX} more options are left out`);
  const [kind = ''] = scope.split(':');
  const place = name === undefined ? kind : `${kind} "${name.slice(0, NAME_CHARACTERS_MAX)}"`;
  return listed.map((message) => ({ place, message }));
}

function classify(option: Option, scope: string, path: string): void {
  if (option.children.size > 0) return;
  const value = JSON.stringify(option.value).slice(0, VALUE_CHARACTERS_MAX);
  if (isIgnored(scope, path, String(option.value))) option.outcome = 'listed';
  else option.report(`the option ${path} = ${value} is left out`);
}
