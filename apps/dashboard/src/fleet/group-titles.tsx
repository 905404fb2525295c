import type { JSX } from 'preact';
import type { GroupTitle } from './fleet-layout.ts';

/** Names of the groups above their cells. */
export function GroupTitles({ titles }: { readonly titles: readonly GroupTitle[] }): JSX.Element {
  return (
    <>
      {titles.map(({ text, hosts, level, box }, i) => (
        <span
          key={i}
          class={`group-title level-${level}`}
          title={`${text}: ${hosts} ${hosts === 1 ? 'host' : 'hosts'}`}
          style={{
            left: `${Math.round(box.x)}px`,
            top: `${Math.round(box.y)}px`,
            width: `${Math.floor(box.width)}px`,
            height: `${Math.floor(box.height)}px`,
          }}
        >
          <Name text={text} hosts={hosts} />
        </span>
      ))}
    </>
  );
}

/** When space is short, the label name is clipped first, because only the value distinguishes the groups. */
function Name({ text, hosts }: { readonly text: string; readonly hosts: number }): JSX.Element {
  const end = text.startsWith('no ') ? 0 : text.indexOf(' ') + 1;
  return (
    <>
      <span class="value">
        {text.slice(end)}
        <small> {hosts}</small>
      </span>
      <span class="label">{text.slice(0, end)}</span>
    </>
  );
}
