/** Creates an alert from the queries of a panel. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { Icon } from '../../chart/chart-actions.tsx';
import { AlertForm } from '../../rules/alert-form.tsx';
import { WideDialog } from '../../shell/dialog-button.tsx';
import { spanOf, useBoard } from '../board-state.ts';
import { useAction } from '../use-action.tsx';
import type { PanelQueries } from './panel-queries.ts';

const BELL = 'M3 11.5h10l-1.25-2V6.25a3.75 3.75 0 0 0-7.5 0V9.5zM6.75 13.75h2.5';

export interface PanelAlertProps {
  readonly title: string;
  /** @throws if the panel's queries are invalid, which the panel itself reports. */
  readonly read: () => PanelQueries;
}

export function PanelAlert({ title, read }: PanelAlertProps): JSX.Element {
  const { time } = useBoard();
  const action = useAction();
  const [opened, setOpened] = useState<PanelQueries>();
  return (
    <>
      <button
        type="button"
        class="quiet panel-enlarge panel-alert"
        title="Create alert"
        aria-label={`Alert on ${title || 'the panel'}`}
        aria-haspopup="dialog"
        onClick={action.handler(() => setOpened(read()))}
      >
        <Icon path={BELL} />
      </button>
      {opened && (
        <WideDialog title="Create alert" onClose={() => setOpened(undefined)}>
          {(close) => <AlertForm {...opened} title={title} span={spanOf(time)} close={close} />}
        </WideDialog>
      )}
    </>
  );
}
