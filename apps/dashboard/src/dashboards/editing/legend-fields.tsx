import { REDUCERS, type Panel, type Reducer } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { ChoiceField } from '../../chart/choice-field.tsx';
import { REDUCER_TITLES } from '../panels/reducer-titles.ts';
import { FlagField, type PanelFieldsProps } from './form.tsx';

type SortKey = NonNullable<Panel['legendSort']>['by'] | '';

export function LegendFields({ panel: { legend, legendSort }, onChange }: PanelFieldsProps): JSX.Element {
  const columns = legend || [];
  const toggle = (reducer: Reducer): void => {
    const next = columns.includes(reducer)
      ? columns.filter((other) => other !== reducer)
      : [...columns, reducer];
    onChange({ legend: next.length > 0 ? next : undefined });
  };
  const sortBy = (by: SortKey): void =>
    onChange({ legendSort: by === '' ? undefined : { by, descending: by !== 'name' } });
  return (
    <fieldset class="form-line">
      <legend>Legend</legend>
      <FlagField
        title="Show the legend"
        value={legend !== false}
        onChange={(isShown) => onChange({ legend: isShown ? undefined : false })}
      />
      {legend !== false && (
        <>
          <ChoiceField<SortKey>
            title="Sort by"
            value={legendSort?.by ?? ''}
            choices={[
              ['', 'Query order'],
              ['name', 'Name'],
              ...REDUCERS.map((id) => [id, REDUCER_TITLES[id]] as const),
            ]}
            onChoose={sortBy}
          />
          {legendSort && (
            <FlagField
              title="Descending"
              value={legendSort.descending}
              onChange={(descending) => onChange({ legendSort: { ...legendSort, descending } })}
            />
          )}
          <div class="form-line legend-columns" role="group" aria-label="Columns of the legend">
            {REDUCERS.map((id) => (
              <FlagField
                key={id}
                title={REDUCER_TITLES[id]}
                value={columns.includes(id)}
                onChange={() => toggle(id)}
              />
            ))}
          </div>
        </>
      )}
    </fieldset>
  );
}
