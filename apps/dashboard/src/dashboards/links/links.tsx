/** Draws the links of a document. Every URL passes `expandLink`, which rejects those that run a script. */
import {
  expandLink,
  type ExpandedLink,
  type Link,
  type LinkContext,
  type Scope,
} from '@ringwatch/dashboards';
import { createContext, type ComponentChildren, type JSX } from 'preact';
import { useContext } from 'preact/hooks';
import { Icon } from '../../chart/chart-actions.tsx';
import { withoutBase } from '../../live/base-path.ts';
import { navigate, rangeOfSeconds } from '../../route.ts';
import { followLink } from '../../shell/host-link.tsx';
import { shownText } from '../../shell/shown-name.ts';
import { useBoard, type BoardTime } from '../board-state.ts';
import { PopoverButton } from '../popover.tsx';
import { resolveTarget } from './link-target.ts';

/** The value that a data link belongs to. */
export type LinkData = Omit<LinkContext, 'scope' | 'timeParams'>;
export type ExpandLinks = (links: readonly Link[] | undefined, data?: LinkData) => ExpandedLink[];

interface LinksProps {
  readonly links: readonly ExpandedLink[];
}

const LINK_ICON = 'M7 3H3v10h10V9M9.5 2.5h4v4M13.5 2.5 7.5 8.5';

/** The variables and macros of the surrounding panel. */
export const LinkScope = createContext<Scope>(new Map());

/** @param ownScope replaces the surrounding scope. */
export function useLinks(ownScope?: Scope): ExpandLinks {
  const surrounding = useContext(LinkScope);
  const scope = ownScope ?? surrounding;
  // A plot in Explore has no board and no links, so only a link reads the board.
  const board = useBoard();
  return (links = [], data = {}) =>
    links.flatMap(
      (link) => expandLink(link, { ...data, scope, timeParams: formatTimeParams(board.time) }) ?? [],
    );
}

/** The time has Grafana's notation, because a link may lead to a Grafana server. */
function formatTimeParams({ frozen, rangeSeconds }: BoardTime): string {
  if (frozen) return `from=${Math.round(frozen.start * 1_000)}&to=${Math.round(frozen.end * 1_000)}`;
  const range = rangeOfSeconds(rangeSeconds);
  const hasOneUnit = /^\d+\D$/.test(range);
  return `from=now-${hasOneUnit ? range : `${rangeSeconds}s`}&to=now`;
}

interface AnchorProps {
  readonly link: ExpandedLink;
  readonly class?: string;
  /** Replaces the link's title, which becomes the tooltip. */
  readonly children?: ComponentChildren;
}

export function Anchor({ link, class: className, children }: AnchorProps): JSX.Element {
  const { href, route } = resolveTarget(
    link.href,
    new URL(location.origin + withoutBase(location.pathname) + location.search),
  );
  const title = shownText(link.title);
  const open = (event: MouseEvent): void => {
    if (route === undefined || link.newTab) return;
    followLink(event, () => {
      navigate(route);
      scrollTo(0, 0);
    });
  };
  return (
    <a
      class={className}
      href={href}
      title={children && title ? title : undefined}
      target={link.newTab ? '_blank' : undefined}
      rel="noreferrer"
      onClick={open}
    >
      {children ?? (title || shownText(link.href))}
    </a>
  );
}

export function LinkList({ links }: LinksProps): JSX.Element {
  return (
    <ul class="link-list">
      {links.map((link, index) => (
        <li key={index}>
          <Anchor link={link} />
        </li>
      ))}
    </ul>
  );
}

/** An icon that opens the links of a panel or a series. */
export function LinkMenu({ links, owner }: LinksProps & { readonly owner: string }): JSX.Element | null {
  if (links.length === 0) return null;
  return (
    <PopoverButton class="quiet" label={`Links of ${owner}`} face={<Icon path={LINK_ICON} />}>
      {() => <LinkList links={links} />}
    </PopoverButton>
  );
}

/** Makes a value its own link, or the button of a menu if it has several links. */
export function LinkedValue({
  links,
  children,
}: LinksProps & { readonly children: ComponentChildren }): JSX.Element {
  const [first] = links;
  if (first === undefined || children === '') return <>{children}</>;
  if (links.length === 1)
    return (
      <Anchor class="data-link" link={first}>
        {children}
      </Anchor>
    );
  return (
    <PopoverButton class="data-link" label="Links" face={children}>
      {() => <LinkList links={links} />}
    </PopoverButton>
  );
}
