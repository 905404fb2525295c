/** A plain webhook, or a pager that notifies a person only when it opens an incident. */
import { formatGroup } from '../delivery/group-message.ts';
import type { Receiver } from '../delivery/receiver.ts';
import type { AlertLabels } from '../rule.ts';

/** Low, so that a few machines reach it. */
const GROUPS_MAX = 1;

export class ReceiverModel {
  readonly receiver: Receiver;
  violation: string | undefined;
  /** The group of each open alert, by alert name and host. */
  readonly #open = new Map<string, string>();

  constructor(
    readonly kind: 'webhook' | 'pager',
    readonly addedAtMs: number,
  ) {
    const name = `${kind} ${addedAtMs}`;
    const timing = { groupWaitMs: 0, groupIntervalMs: 0, repeatIntervalMs: 4 * 3_600_000 };
    const webhook: Receiver = {
      kind: 'webhook',
      name,
      post: async (body) => {
        const { alerts } = JSON.parse(body) as {
          alerts: { labels: AlertLabels; status: string; endsAt: string }[];
        };
        for (const { labels, status, endsAt } of alerts) {
          if (status === 'resolved' && Date.parse(endsAt) < addedAtMs)
            this.violation ??= 'the webhook got an alert that ended before it was added';
          this.#receive(labels, status === 'resolved', '');
        }
      },
    };
    const pager: Receiver = {
      kind: 'message',
      name,
      groupBy: ['alertname', 'instance'],
      groupsMax: GROUPS_MAX,
      ...timing,
      send: async ({ groupLabels, firing, resolved }) => {
        for (const { labels, isResolved } of [...firing, ...resolved])
          this.#receive(labels, isResolved, formatGroup(groupLabels));
        return {};
      },
    };
    this.receiver = kind === 'webhook' ? webhook : pager;
  }

  isOpen(alertname: string, hostId: string): boolean {
    return this.#open.has(`${alertname} of ${hostId}`);
  }

  #receive({ alertname, instance = '' }: AlertLabels, isResolved: boolean, group: string): void {
    const key = `${alertname} of ${instance.split(':')[0]}`;
    const known = this.#open.get(key);
    if (isResolved && known === undefined)
      this.violation ??= `the ${this.kind} got a resolution of ${key}, which it never got`;
    if (known !== undefined && known !== group) this.violation ??= `${key} has moved to another incident`;
    if (isResolved) this.#open.delete(key);
    else this.#open.set(key, group);
  }
}
