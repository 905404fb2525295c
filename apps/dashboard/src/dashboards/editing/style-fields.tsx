/** The fields for the unit, the axis, the legend, the thresholds and the value mappings of a panel. */
import { COLOURS, REDUCERS, type Panel, type Style } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { ChoiceField } from '../../chart/choice-field.tsx';
import { isChart } from '../panels/panel-data.ts';
import { REDUCER_TITLES } from '../panels/reducer-titles.ts';
import { FlagField, ListField, TextField, type PanelFieldsProps } from './form.tsx';
import { LegendFields } from './legend-fields.tsx';
import { MappingFields } from './mapping-fields.tsx';
import { NumberField } from './number-field.tsx';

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

export function StyleFields({ panel, onChange }: PanelFieldsProps): JSX.Element {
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
        <NumberField
          title="Decimals"
          countMax={20}
          value={style.decimals}
          onChange={(decimals) => change({ decimals })}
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
        {hasScale && (
          <NumberField title="Min" unit={style.unit} value={style.min} onChange={(min) => change({ min })} />
        )}
        {hasScale && (
          <NumberField title="Max" unit={style.unit} value={style.max} onChange={(max) => change({ max })} />
        )}
      </div>
      {type === 'timeseries' && (
        <>
          <div class="form-line">
            <TextField
              title="Axis label"
              value={style.axisLabel}
              onChange={(text) => change({ axisLabel: text || undefined })}
            />
            <FlagField title="Logarithmic axis" value={style.log} onChange={(log) => change({ log })} />
          </div>
          <LegendFields panel={panel} onChange={onChange} />
        </>
      )}
      {type === 'stat' && (
        <FlagField
          title="Colour the background"
          value={panel.background}
          onChange={(background) => onChange({ background })}
        />
      )}
      {type === 'timeline' && (
        <FlagField
          title="Status history, with one cell per step"
          value={style.draw === 'bars'}
          onChange={(hasCells) => change({ draw: hasCells ? 'bars' : undefined })}
        />
      )}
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
                unit={style.unit}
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
      {type !== 'heatmap' && (
        <MappingFields
          mappings={style.mappings}
          unit={style.unit}
          onChange={(mappings) => change({ mappings, ...(type === 'table' && visible) })}
        />
      )}
    </>
  );
}
