import type { JSX } from 'preact';

interface Shortcuts {
  readonly where: string;
  readonly keys: readonly (readonly [keys: string, does: string])[];
}

const SHORTCUTS: readonly Shortcuts[] = [
  {
    where: 'Everywhere',
    keys: [
      ['F', 'go to the fleet'],
      ['T', 'go to the top hosts'],
      ['E', 'go to Explore'],
      ['D', 'go to the dashboards'],
      ['B', 'go to the brokers'],
      ['?', 'show this list'],
    ],
  },
  {
    where: 'On the fleet map',
    keys: [
      ['← ↑ ↓ →', 'move between hosts'],
      ['Enter', 'open the marked host'],
      ['Esc', 'unmark it'],
    ],
  },
  {
    where: 'On pages with charts',
    keys: [
      ['Space', 'pause or resume all charts'],
      ['L', 'back to live'],
      ['[ ]', 'move earlier or later'],
      ['-', 'zoom out'],
      ['Drag on a chart', 'zoom all charts to a time range'],
      ['Double click', 'back to live'],
    ],
  },
];

export function ShortcutList(): JSX.Element {
  return (
    <>
      {SHORTCUTS.map((group) => (
        <section key={group.where}>
          <h3>{group.where}</h3>
          <dl>
            {group.keys.map(([keys, does]) => (
              <div key={keys}>
                <dt>
                  <kbd>{keys}</kbd>
                </dt>
                <dd>{does}</dd>
              </div>
            ))}
          </dl>
        </section>
      ))}
    </>
  );
}
