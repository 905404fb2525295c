/** The form for a panel, with a preview. Options that it lacks are kept, and are edited as JSON. */
import { PANEL_TYPES, type Panel, type PanelQuery, type Row } from '@ringwatch/dashboards';
import { panelSchema, schemaError } from '@ringwatch/dashboards/schema';
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { ChoiceField } from '../../chart/choice-field.tsx';
import { QueryField } from '../../explore/query-field.tsx';
import { useBoard } from '../board-state.ts';
import { PanelBody } from '../panels/panel-body.tsx';
import { isChart, needsQueries, type PanelCache } from '../panels/panel-data.ts';
import { withType } from './document-edits.ts';
import { AlertFilterFields, DashboardFilterFields } from './filter-fields.tsx';
import { FlagField, Form, ListField, TextField } from './form.tsx';
import { StyleFields } from './style-fields.tsx';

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

const FIELD_TITLES = {
  title: 'Title',
  description: 'Description',
  text: 'Text',
  queries: 'Query',
  legend: 'Legend',
  axisLabel: 'Axis label',
  thresholds: 'Threshold',
  mappings: 'Mapping',
  value: 'Value',
  pattern: 'Pattern',
  selector: 'Label matchers',
  name: 'Name contains',
  search: 'Words',
  tags: 'Tag',
};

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
    if (needsQueries(panel) && !finished.queries)
      throw new Error('The panel has no query. Enter a PromQL expression.');
    onApply(finished, Number(row));
  };
  const freshQuery: PanelQuery = withType({ ...panel, queries: [{ expr: '' }] }, panel.type).queries?.[0] ?? {
    expr: '',
  };
  return (
    <Form submit="Apply" titles={FIELD_TITLES} onSubmit={apply}>
      <div class="panel-editor">
        <div class="panel-editor-column">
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
          <div class="card panel-preview" role="group" aria-label="Preview">
            <PanelBody panel={preview} scope={scope} cache={cache} />
          </div>
          {panel.type === 'alerts' && <AlertFilterFields panel={panel} onChange={change} />}
          {panel.type === 'dashboards' && <DashboardFilterFields panel={panel} onChange={change} />}
          {panel.type === 'text' && (
            <TextField
              title="Markdown"
              rows={6}
              value={panel.text}
              onChange={(text) => change({ text, unsupported: undefined })}
            />
          )}
          {needsQueries(panel) && (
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
        </div>
        <div class="panel-editor-column">
          {needsQueries(panel) && <StyleFields panel={panel} onChange={change} />}
          <TextField
            title="Description"
            rows={2}
            value={panel.description}
            onChange={(text) => change({ description: text || undefined })}
          />
        </div>
      </div>
    </Form>
  );
}
