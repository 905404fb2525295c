/** The templates of a receiver's titles, texts and bodies, and the named templates that they share. */
import type { MessageEnvironment } from './call-context.ts';
import { findMistakes, type TemplateMistake } from './checker.ts';
import { listDefaultTemplates } from './default-templates.ts';
import { Interpreter, type Escaping } from './interpreter.ts';
import { ALERTMANAGER_TITLE, MESSAGE_FUNCTIONS } from './message-functions.ts';
import { isBlank, parseTemplate } from './parser.ts';
import type { Dialect, Program, Statement } from './syntax.ts';
import { ExpansionError, OutputLimitError, type GoStruct } from './value.ts';

export interface MessageTemplate {
  /** The template's data must have the same setting. */
  readonly hasAlertmanagerFormats: boolean;
  /** Returns the text, or the reason for a failure. A text that reaches the output limit is cut. */
  expand(data: GoStruct, environment: MessageEnvironment, escaping?: Escaping): string | Error;
  /** Checks all branches. @param example must have an element in each list and map. */
  check(example: GoStruct, environment: MessageEnvironment): TemplateMistake[];
}

type Body = readonly Statement[];

const DEFAULT_DIALECT: Dialect = { functions: MESSAGE_FUNCTIONS, variables: {} };
const ALERTMANAGER: Dialect = {
  functions: new Map([...MESSAGE_FUNCTIONS, ['title', ALERTMANAGER_TITLE]]),
  variables: {},
};
const DEFAULTS_FILE = '(default templates)';

export class TemplateLibrary {
  /** Whether the next templates format `title` and maps as Alertmanager does, or as rule templates do. */
  hasAlertmanagerFormats: boolean = false;
  readonly #defaults = new Map<string, Body>(
    listDefaultTemplates().map(({ name, text }) => [
      name,
      parseTemplate(text, ALERTMANAGER, DEFAULTS_FILE).body,
    ]),
  );
  readonly #definitions = new Map(this.#defaults);

  get names(): string[] {
    return [...this.#definitions.keys()];
  }

  /** Whether a file has replaced the default template of this name. */
  isRedefined(name: string): boolean {
    return this.#defaults.has(name) && this.#definitions.get(name) !== this.#defaults.get(name);
  }

  /**
   * Adds the definitions of a file. As in Go, the text outside them is a template with the file's name.
   * @throws {TemplateError} with the position of the first error.
   */
  addFile(path: string, text: string): void {
    const { body, definitions } = parseTemplate(text, ALERTMANAGER, path);
    const fileName = path.slice(path.lastIndexOf('/') + 1);
    for (const [name, added] of [[fileName, body] as const, ...definitions])
      this.#definitions.set(name, override(this.#definitions.get(name), added));
  }

  /** The definitions in `text` apply only to it. @throws {TemplateError} as {@link addFile}. */
  compile(text: string): MessageTemplate {
    const { hasAlertmanagerFormats } = this;
    const parsed = parseTemplate(text, hasAlertmanagerFormats ? ALERTMANAGER : DEFAULT_DIALECT);
    const get = (name: string): Body | undefined => {
      const own = parsed.definitions.get(name);
      const shared = this.#definitions.get(name);
      return own === undefined ? shared : override(shared, own);
    };
    const program: Program = { ...parsed, definitions: { get } };
    return {
      hasAlertmanagerFormats,
      expand: (data, environment, escaping) => expand(new Interpreter(program, environment, escaping), data),
      check: (example, environment) => findMistakes(program, example, environment),
    };
  }
}

/** In Go, a blank definition replaces no earlier definition. */
function override(earlier: Body | undefined, later: Body): Body {
  return earlier !== undefined && isBlank(later) ? earlier : later;
}

function expand(interpreter: Interpreter, data: GoStruct): string | Error {
  try {
    return interpreter.expand(data);
  } catch (error) {
    if (error instanceof OutputLimitError && interpreter.output !== '') return `${interpreter.output}…`;
    if (error instanceof ExpansionError) return error;
    throw error;
  }
}
