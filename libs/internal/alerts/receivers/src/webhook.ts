/** Messages for a webhook that gets whole groups: Alertmanager's payload, or a body of the user's. */
import { webhookPayloadOf, type GroupMessage, type MessageReceiver } from '@ringwatch/alerting';
import { ESCAPES, type Markup } from './markup.ts';
import { Expansion, type NamedTemplate } from './message-templates.ts';
import { alertsOf, cutText } from './message-text.ts';
import { postJson, type Endpoint } from './post-json.ts';

/** A JSON value whose strings are templates. No label can thus change the structure. */
export type BodyTemplate =
  | { readonly kind: 'constant'; readonly value: unknown }
  | { readonly kind: 'text'; readonly template: NamedTemplate }
  | { readonly kind: 'list'; readonly items: readonly BodyTemplate[] }
  | { readonly kind: 'mapping'; readonly fields: readonly (readonly [string, BodyTemplate])[] };

export interface WebhookSettings extends Endpoint {
  readonly body: BodyTemplate | undefined;
  readonly markup: Markup;
  readonly trustsAnnotations: boolean;
  /** The limit on each expanded string of the body. */
  readonly lengthMax: number;
}

/** The part of a string that `.Text` may fill. The rest is for a title, a link and escapes. */
const TEXT_PART = 0.6;

export function webhookSender(settings: WebhookSettings): MessageReceiver['send'] {
  return async (message, signal) => {
    const { body, lengthMax } = settings;
    const expansion = new Expansion(message, TEXT_PART * lengthMax, settings);
    const payload = body === undefined ? defaultPayloadOf(message) : expandBody(body, expansion, settings);
    await postJson(settings, JSON.stringify(payload), signal);
    return { problem: expansion.problem };
  };
}

function defaultPayloadOf(message: GroupMessage): object {
  return webhookPayloadOf(alertsOf(message), {
    ...message,
    isFiring: message.firing.length + message.withheld > 0,
  });
}

function expandBody(body: BodyTemplate, expansion: Expansion, settings: WebhookSettings): unknown {
  switch (body.kind) {
    case 'constant':
      return body.value;
    case 'list':
      return body.items.map((item) => expandBody(item, expansion, settings));
    case 'mapping':
      return Object.fromEntries(
        body.fields.map(([name, field]) => [name, expandBody(field, expansion, settings)]),
      );
    case 'text': {
      const escape = ESCAPES[settings.markup];
      const text = expansion.expand(body.template, escape);
      return cutText(text ?? escape(`${expansion.plainTitle}\n${expansion.plainText}`), settings.lengthMax);
    }
  }
}
