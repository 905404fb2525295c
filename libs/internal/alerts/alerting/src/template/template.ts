/** The templates of labels and annotations: Go's `text/template` with the functions of Prometheus. */
import type { TemplateData, TemplateEnvironment } from './call-context.ts';
import { FUNCTIONS } from './functions.ts';
import { Interpreter } from './interpreter.ts';
import { parseTemplate } from './parser.ts';
import type { Dialect } from './syntax.ts';
import { ExpansionError, labelMap } from './value.ts';

export type { TemplateData, TemplateEnvironment };
export { TemplateError } from './scanner.ts';

/** A failed expansion yields {@link failedExpansion}. It throws only the errors of `environment.query`. */
export type Template = (data: TemplateData, environment?: TemplateEnvironment) => string;

const PROMETHEUS: Dialect = {
  functions: FUNCTIONS,
  variables: {
    $labels: 'Labels',
    $externalLabels: 'ExternalLabels',
    $externalURL: 'ExternalURL',
    $value: 'Value',
  },
};

export function isLiteral(text: string): boolean {
  return !text.includes('{{');
}

/** The form is that of Prometheus. */
export function failedExpansion(reason: string): string {
  return `<error expanding template: ${reason}>`;
}

/** @throws {TemplateError} with the position of the first error. */
export function compileTemplate(text: string): Template {
  if (isLiteral(text)) return () => text;
  const program = parseTemplate(text, PROMETHEUS);
  return ({ labels, value }, environment = {}) => {
    const members = {
      Labels: labelMap(labels),
      ExternalLabels: labelMap(environment.externalLabels ?? {}),
      ExternalURL: environment.externalUrl ?? '',
      Value: value,
    };
    try {
      return new Interpreter(program, environment).expand({ kind: 'struct', type: 'alert', members });
    } catch (error) {
      if (error instanceof ExpansionError) return failedExpansion(error.message);
      throw error;
    }
  };
}
