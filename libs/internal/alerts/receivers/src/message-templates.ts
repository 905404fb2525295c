/** Expands a receiver's templates for one message. A template that fails yields the default text. */
import { messageDataOf, type GroupMessage, type MessageTemplate } from '@ringwatch/alerting/internal';
import { chartUrlOf, textOf, titleOf } from './message-text.ts';

export interface NamedTemplate {
  /** The template's field in the receivers file. */
  readonly field: string;
  readonly expand: MessageTemplate;
}

/** Undefined is the default. */
export interface MessageTemplates {
  readonly title?: NamedTemplate | undefined;
  readonly text?: NamedTemplate | undefined;
}

/** These failures do not depend on the alerts. */
const MISTAKE = /^the template ".*" is not defined|^the type template\.\w+ has no /;

/** Expands a template for an example. @returns the description of a wrong name in it, if any. */
export function findMistake(expand: MessageTemplate): string | undefined {
  const alert = { labels: {}, annotations: {}, startsAtMs: 0, endsAtMs: 0, expression: '' };
  const message: GroupMessage = {
    receiver: '',
    groupLabels: {},
    firing: [{ ...alert, isResolved: false }],
    resolved: [{ ...alert, isResolved: true }],
    withheld: 0,
    externalUrl: '',
  };
  const result = expand(messageDataOf(message, { Title: '', Text: '', ChartURL: '' }));
  return typeof result !== 'string' && MISTAKE.test(result.message) ? result.message : undefined;
}

export class Expansion {
  /** Describes the first template that has failed. */
  problem: string | undefined;
  #data: ReturnType<typeof messageDataOf> | undefined;

  /** @param textLengthMax the length of the field `.Text`. */
  constructor(
    private readonly message: GroupMessage,
    private readonly textLengthMax: number,
  ) {}

  get plainTitle(): string {
    return titleOf(this.message);
  }

  get plainText(): string {
    return textOf(this.message, this.textLengthMax);
  }

  /** Returns undefined without a template, and after its failure. */
  expand(template: NamedTemplate | undefined, escape?: (text: string) => string): string | undefined {
    if (template === undefined) return undefined;
    this.#data ??= messageDataOf(this.message, {
      Title: this.plainTitle,
      Text: this.plainText,
      ChartURL: chartUrlOf(this.message),
    });
    const result = template.expand(this.#data, escape);
    if (typeof result === 'string') return result.toWellFormed();
    this.problem ??= `the template ${template.field} failed, so the default text was sent: ${result.message}`;
    return undefined;
  }

  /** Services refuse an empty title or text, so it counts as absent. */
  expandVisible(template: NamedTemplate | undefined, escape?: (text: string) => string): string | undefined {
    return this.expand(template, escape)?.trim() || undefined;
  }
}
