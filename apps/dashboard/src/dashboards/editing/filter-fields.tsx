/** The fields of the panels that list alerts or dashboards. */
import type { Panel } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { ChoiceField } from '../../chart/choice-field.tsx';
import { TagsField, TextField, type PanelFieldsProps } from './form.tsx';

const STATES = [
  ['', 'Firing or pending'],
  ['firing', 'Firing'],
  ['pending', 'Pending'],
] as const;

export function AlertFilterFields({ panel: { alerts = {} }, onChange }: PanelFieldsProps): JSX.Element {
  const change = (fields: Panel['alerts']): void => onChange({ alerts: { ...alerts, ...fields } });
  return (
    <div class="form-line">
      <TextField title="Name contains" value={alerts.name} onChange={(name) => change({ name })} />
      <TextField
        title="Label matchers"
        placeholder='{severity="critical"}'
        value={alerts.selector}
        onChange={(selector) => change({ selector })}
      />
      <ChoiceField
        title="State"
        value={alerts.state ?? ''}
        choices={STATES}
        onChoose={(state) => change({ state: state || undefined })}
      />
    </div>
  );
}

export function DashboardFilterFields({
  panel: { dashboards = {} },
  onChange,
}: PanelFieldsProps): JSX.Element {
  const change = (fields: Panel['dashboards']): void =>
    onChange({ dashboards: { ...dashboards, ...fields } });
  return (
    <div class="form-line">
      <TextField title="Words" value={dashboards.search} onChange={(search) => change({ search })} />
      <TagsField value={dashboards.tags} onChange={(tags) => change({ tags })} />
    </div>
  );
}
