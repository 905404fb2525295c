/** The form for a panel, with a preview. Options that it lacks are kept, and are edited as JSON. */
import {
  COLOURS,
  PANEL_TYPES,
  REDUCERS,
  type Panel,
  type PanelQuery,
  type Row,
  type Style,
} from '@ringwatch/dashboards';
import { panelSchema, schemaError } from '@ringwatch/dashboards/schema';
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { ChoiceField } from '../../chart/choice-field.tsx';
import { QueryField } from '../../explore/query-field.tsx';
import { useBoard } from '../board-state.ts';
import { PanelBody } from '../panels/panel-body.tsx';
import { isChart, type PanelCache } from '../panels/panel-data.ts';
import { REDUCER_TITLES } from '../panels/reducer-titles.ts';
import { withType } from './document-edits.ts';
import { FlagField, Form, ListField, NumberField, TextField } from './form.tsx';

export interface PanelFormProps {
  readonly initial: Panel;
  readonly rows: readonly Row[];
  readonly row: number;
  onApply(panel: Panel, row: number): void;
}

const PREVIEW_DELAY_MS = 600;
const TYPE_TITLES: Readonly<Record<Panel['type'], string>> = {
  timeseries: 'Time series',
  stat: 'Stat',
  gauge: 'Gauge',
  bargauge: 'Bar gauge',
  table: 'Table',
  pie: 'Pie',
  heatmap: 'Heatmap',
  text: 'Text',
  timeline: 'State timeline',
  alerts: 'Alert list',
  dashboards: 'Dashboard list',
};
const UNIT_TITLES = {
  short: 'Number',
  none: 'Number, unscaled',
  percentunit: 'Percent (0 to 1)',
  percent: 'Percent (0 to 100)',
  bytes: 'Bytes',
  binBps: 'Bytes per second',
  bps: 'Bits per second',
  reqps: 'Requests per second',
  ops: 'Operations per second',
  s: 'Seconds',
  ms: 'Milliseconds',
  celsius: 'Celsius',
};
const STACKS = [
  ['none', 'Off'],
  ['normal', 'Stacked'],
  ['percent', '100 %'],
] as const;

function withoutBlanks(panel: Panel): Panel {
  const queries = panel.queries?.filter(({ expr }) => expr.trim() !== '');
  return { ...panel, queries: queries?.length ? queries : undefined };
}

export function PanelForm({ initial, rows, row: initialRow, onApply }: PanelFormProps): JSX.Element {
  const [panel, setPanel] = useState<Panel>({ queries: [{ expr: '' }], ...initial });
  const [row, setRow] = useState(String(initialRow));
  const [preview, setPreview] = useState(initial);
  const cache = useRef<PanelCache>({}).current;
  const { scope } = useBoard();
  const showPreview = (): void => {
    if (schemaError(panelSchema, withoutBlanks(panel)) === undefined) setPreview(withoutBlanks(panel));
  };
  useEffect(() => {
    const timer = setTimeout(showPreview, PREVIEW_DELAY_MS);
    return () => clearTimeout(timer);
  }, [panel]);
  const change = (fields: Partial<Panel>): void => setPanel((before) => ({ ...before, ...fields }));
  const apply = (): void => {
    const finished = withoutBlanks(panel);
    if (panel.type !== 'text' && !finished.queries)
      throw new Error('The panel has no query. Enter a PromQL expression.');
    onApply(finished, Number(row));
  };
  const freshQuery: PanelQuery = withType({ ...panel, queries: [{ expr: '' }] }, panel.type).queries?.[0] ?? {
    expr: '',
  };
  return (
    <Form submit="Apply" onSubmit={apply}>
      <div class="form-line">
        <TextField title="Title" autofocus value={panel.title} onChange={(title) => change({ title })} />
        <ChoiceField
          title="Type"
          value={panel.type}
          choices={PANEL_TYPES.map((type) => [type, TYPE_TITLES[type]])}
          onChoose={(type) => setPanel(withType(panel, type))}
        />
        {rows.length > 1 && (
          <ChoiceField
            title="Row"
            value={row}
            choices={rows.map(({ title }, at) => [String(at), title || `Row ${at + 1}`])}
            onChoose={setRow}
          />
        )}
      </div>
      {panel.type === 'text' ? (
        <TextField
          title="Markdown"
          rows={6}
          value={panel.text}
          onChange={(text) => change({ text, unsupported: undefined })}
        />
      ) : (
        <ListField
          noun="query"
          items={panel.queries}
          fresh={freshQuery}
          onChange={(queries) => change({ queries })}
        >
          {(query, changeQuery, index) => (
            <>
              <QueryField
                label={`Query ${index + 1}`}
                hint="PromQL, such as load1"
                text={query.expr}
                hasVariables
                onChange={(expr) => changeQuery({ expr })}
                onRun={showPreview}
              />
              {query.format !== 'table' && (
                <TextField
                  title="Legend"
                  placeholder="automatic, or a text such as {{instance}}"
                  value={query.legend}
                  onChange={(legend) => changeQuery({ legend: legend || undefined })}
                />
              )}
              {!isChart(panel) && (
                <FlagField
                  title="Instant"
                  value={query.instant}
                  onChange={(instant) => changeQuery({ instant })}
                />
              )}
            </>
          )}
        </ListField>
      )}
      {scope.size > 0 && <p class="muted">Variables: ${[...scope.keys()].join(', $')}</p>}
      <div class="card panel-preview" role="group" aria-label="Preview">
        <PanelBody panel={preview} scope={scope} cache={cache} />
      </div>
      {panel.type !== 'text' && <StyleFields panel={panel} onChange={change} />}
    </Form>
  );
}

function StyleFields({
  panel,
  onChange,
}: {
  readonly panel: Panel;
  onChange(fields: Partial<Panel>): void;
}): JSX.Element {
  const { type, style = {} } = panel;
  const change = (fields: Style): void => onChange({ style: { ...style, ...fields } });
  const hasScale = type !== 'pie' && type !== 'heatmap';
  const visible: Style = type === 'table' ? { cell: style.cell ?? 'colour' } : { thresholdLines: true };
  return (
    <>
      <div class="form-line">
        <ChoiceField
          title="Unit"
          value={style.unit ?? 'short'}
          choices={Object.entries(UNIT_TITLES)}
          onChoose={(unit) => change({ unit })}
        />
        {type === 'timeseries' && (
          <ChoiceField
            title="Stacking"
            value={style.stack ?? 'none'}
            choices={STACKS}
            onChoose={(stack) => change({ stack })}
          />
        )}
        {!isChart(panel) && type !== 'table' && (
          <ChoiceField<NonNullable<Panel['reduce']>>
            title="Value"
            value={panel.reduce ?? 'lastNumber'}
            choices={REDUCERS.map((id) => [id, REDUCER_TITLES[id]])}
            onChoose={(reduce) => onChange({ reduce })}
          />
        )}
        {hasScale && <NumberField title="Min" value={style.min} onChange={(min) => change({ min })} />}
        {hasScale && <NumberField title="Max" value={style.max} onChange={(max) => change({ max })} />}
      </div>
      {hasScale && (
        <ListField
          noun="threshold"
          items={style.thresholds}
          fresh={{ from: style.unit === 'percentunit' ? 0.8 : 80, colour: 'red' }}
          onChange={(thresholds) => change({ thresholds, ...visible })}
        >
          {({ from, colour = 'grey' }, changeStep) => (
            <>
              <NumberField
                title="At or above (empty: base colour)"
                value={from}
                onChange={(next) => changeStep({ from: next })}
              />
              <ChoiceField
                title="Colour"
                value={colour}
                choices={[...COLOURS.keys()].map((name) => [name, name])}
                onChoose={(next) => changeStep({ colour: next })}
              />
            </>
          )}
        </ListField>
      )}
    </>
  );
}
