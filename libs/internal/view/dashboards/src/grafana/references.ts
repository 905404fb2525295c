/** Reads the options that refer to variables, and reports the references that the page cannot fill. */
import { referencesOf, unknownFormat } from '../variables/interpolate.ts';
import type { Context } from './context.ts';
import type { Option } from './option.ts';

/** Reads a title, a legend or another displayed text. */
export function readTemplate(option: Option, context: Context, template = option.text()): string | undefined {
  if (template === undefined) return undefined;
  // Grafana also shows a name that is no variable as it is, such as a price.
  const isLost = (name: string): boolean =>
    !context.variables.has(name) && (name.startsWith('__') || context.variableTypes.has(name));
  const lost = /\$\{(\w+\.[\w.]+)/.exec(template)?.[1] ?? referencesOf(template).find(isLost);
  if (lost === undefined) reportUnknownFormat(option, template);
  else option.report(`$${lost} in ${option.name} is not filled in`);
  return template;
}

export function reportUnknownFormat(option: Option, template: string): void {
  const reference = unknownFormat(template);
  if (reference !== undefined) option.report(`the format of ${reference} is left out`);
}

export function readRepeat(option: Option, { variables }: Context): string | undefined {
  return option.read((name) => (typeof name === 'string' && variables.has(name) ? name : undefined));
}

/** Reads the display name of a field, whose macros become the notation of legends. */
export function readFieldName(option: Option, context: Context): string | undefined {
  const name = option
    .text()
    ?.replaceAll(/\$\{__field\.labels\.(\w+)\}/g, '{{$1}}')
    .replaceAll(/\$\{__(field\.(name|displayName)|series\.name)\}/g, '{{__field}}');
  return readTemplate(option, context, name);
}
