import type { Scope } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { Icon } from '../chart/chart-actions.tsx';
import { Markdown } from './panels/panel-body.tsx';
import { PopoverButton } from './popover.tsx';

const INFO_ICON = 'M8 1.5a6.5 6.5 0 1 0 0 13 6.5 6.5 0 0 0 0-13M8 7.5v4M8 4.7v.6';

interface DescriptionProps {
  /** The title of the panel or the dashboard. */
  readonly owner: string;
  readonly text: string | undefined;
  readonly scope: Scope;
}

/** An icon that opens a description. */
export function Description({ owner, text, scope }: DescriptionProps): JSX.Element | null {
  if (!text?.trim()) return null;
  return (
    <PopoverButton class="quiet" label={`Description of ${owner}`} face={<Icon path={INFO_ICON} />}>
      {() => <Markdown text={text} scope={scope} />}
    </PopoverButton>
  );
}
