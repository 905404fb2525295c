/** The templates of a receiver's titles, texts and bodies. */
import { ofString, type Functions } from './call-context.ts';
import { FUNCTIONS } from './functions.ts';
import { Interpreter } from './interpreter.ts';
import { stringList, stringsOf } from './message-data.ts';
import { parseTemplate } from './parser.ts';
import type { Dialect } from './syntax.ts';
import { ExpansionError, OutputLimitError, stringOf, wrongType, type GoStruct, type Value } from './value.ts';

/**
 * Returns the text, or the reason for a failure. A text that reaches the output limit is cut.
 * @param escape applies to the result of each action, so that no value becomes markup.
 */
export type MessageTemplate = (data: GoStruct, escape?: (text: string) => string) => string | Error;

const ALERTMANAGER_FUNCTIONS: Functions = {
  join: { arity: 2, call: ([separator, list]) => stringsOf(list).join(stringOf(separator)) },
  stringSlice: { arity: 0, isVariadic: true, call: (items) => stringList(items.map(stringOf)) },
  trimSpace: ofString((text) => text.trim()),
  safeUrl: ofString((text) => text),
  date: { arity: 2, call: ([layout, time]) => formatTime(time, layout) },
};
/** These functions need a rule's evaluation. */
const RULE_FUNCTIONS = new Set(['query', 'now', 'externalURL', 'pathPrefix']);

const ALERTMANAGER: Dialect = {
  functions: new Map([
    ...[...FUNCTIONS].filter(([name]) => !RULE_FUNCTIONS.has(name)),
    ...Object.entries(ALERTMANAGER_FUNCTIONS),
  ]),
  variables: {},
};

/** @throws {TemplateError} with the position of the first error. */
export function compileMessageTemplate(text: string): MessageTemplate {
  const program = parseTemplate(text, ALERTMANAGER);
  return (data, escape) => {
    const interpreter = new Interpreter(program, {}, escape);
    try {
      return interpreter.expand(data);
    } catch (error) {
      if (error instanceof OutputLimitError && interpreter.output !== '') return `${interpreter.output}…`;
      if (error instanceof ExpansionError) return error;
      throw error;
    }
  };
}

function formatTime(time: Value, layout: Value): Value {
  const format = typeof time === 'object' ? time.members?.['Format'] : undefined;
  if (typeof format !== 'function') throw wrongType('a time', time);
  return format(layout);
}
