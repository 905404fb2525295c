/** Expands a receiver's templates for one message. A template that fails yields the default text. */
import { messageDataOf, type GroupMessage, type MessageTemplate } from '@ringwatch/alerting';
import { chartUrlOf, textOf, titleOf } from './message-text.ts';
import { findZone } from './time-zones.ts';

export interface NamedTemplate {
  /** The template's field in the receivers file. */
  readonly field: string;
  readonly template: MessageTemplate;
}

/** Undefined is the default. */
export interface MessageTemplates {
  readonly title?: NamedTemplate | undefined;
  readonly text?: NamedTemplate | undefined;
}

/** The texts that are markup, besides a template's text outside its actions. */
export interface Trust {
  /** It implies `trustsConstants`. */
  readonly trustsAnnotations?: boolean;
  /** The string constants within actions. */
  readonly trustsConstants?: boolean;
}

type Escape = (text: string) => string;
type Data = ReturnType<typeof messageDataOf>;

export class Expansion {
  /** Describes the first template that has failed. */
  problem: string | undefined;
  /** By the escape of the label values within trusted annotations. A receiver has one set of formats. */
  readonly #data = new Map<Escape | undefined, Data>();

  /** @param textLengthMax the length of the field `.Text`. */
  constructor(
    private readonly message: GroupMessage,
    private readonly textLengthMax: number,
    private readonly trust: Trust = {},
  ) {}

  get plainTitle(): string {
    return titleOf(this.message);
  }

  get plainText(): string {
    return textOf(this.message, this.textLengthMax);
  }

  /** Returns undefined without a template, and after its failure. */
  expand(named: NamedTemplate | undefined, escape?: Escape): string | undefined {
    if (named === undefined) return undefined;
    const { trustsAnnotations = false, trustsConstants = false } = this.trust;
    const data = this.#dataFor(named.template, trustsAnnotations ? escape : undefined);
    const escaping = escape && { escape, trustsConstants: trustsConstants || trustsAnnotations };
    const result = named.template.expand(data, { timeMs: this.message.timeMs, findZone }, escaping);
    if (typeof result === 'string') return result.toWellFormed();
    this.problem ??= `the template ${named.field} failed, so the default text was sent: ${result.message}`;
    return undefined;
  }

  /** Services refuse an empty title or text, so it counts as absent. */
  expandVisible(template: NamedTemplate | undefined, escape?: Escape): string | undefined {
    return this.expand(template, escape)?.trim() || undefined;
  }

  #dataFor({ hasAlertmanagerFormats }: MessageTemplate, escapeLabel: Escape | undefined): Data {
    const known = this.#data.get(escapeLabel);
    if (known !== undefined) return known;
    const plain = { Title: this.plainTitle, Text: this.plainText, ChartURL: chartUrlOf(this.message) };
    const data = messageDataOf(this.message, plain, { escapeLabel, hasAlertmanagerFormats });
    this.#data.set(escapeLabel, data);
    return data;
  }
}
