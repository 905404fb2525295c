/** The forms for a dashboard's own fields, and for its whole document. */
import type { Dashboard, Variable } from '@ringwatch/dashboards';
import { parseJson } from '@ringwatch/kernel/text';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { SYSTEM_JOB } from '../../system/system-job.ts';
import { FlagField, Form, ListField, TagsField, TextField } from './form.tsx';

export interface SettingsProps {
  readonly dashboard: Dashboard;
  /** @throws {Fault} if the document is invalid. */
  onApply(dashboard: unknown): void;
}

const NEW_VARIABLE: Variable = {
  name: 'instance',
  type: 'label',
  labelName: 'instance',
  expr: `up{job!="${SYSTEM_JOB}"}`,
  multiple: true,
  all: true,
};

const FIELD_TITLES = {
  title: 'Title',
  description: 'Description',
  tags: 'Tag',
  range: 'Default range',
  refresh: 'Refresh interval',
  scrapeInterval: 'Minimum scrape interval',
  variables: 'Variable',
  name: 'Name',
  labelName: 'Values of the label',
  expr: 'In series that match',
};

export function SettingsForm({ dashboard, onApply }: SettingsProps): JSX.Element {
  const [value, setValue] = useState(dashboard);
  const change = (fields: Partial<Dashboard>): void => setValue({ ...value, ...fields });
  const { name, labelName = 'instance' } = value.variables?.at(-1) ?? NEW_VARIABLE;
  const duration = (
    name: 'range' | 'refresh' | 'scrapeInterval',
    title: string,
    placeholder: string,
  ): JSX.Element => (
    <TextField
      title={title}
      placeholder={placeholder}
      value={value[name]}
      onChange={(text) => change({ [name]: text.trim() || undefined })}
    />
  );
  return (
    <Form submit="Apply" titles={FIELD_TITLES} onSubmit={() => onApply(value)}>
      <TextField title="Title" required value={value.title} onChange={(title) => change({ title })} />
      <TextField
        title="Description"
        rows={2}
        value={value.description}
        onChange={(text) => change({ description: text || undefined })}
      />
      <TagsField value={value.tags} onChange={(tags) => change({ tags })} />
      <div class="form-line">
        {duration('range', 'Default range', '1h')}
        {duration('refresh', 'Refresh interval', 'automatic')}
        {duration('scrapeInterval', 'Minimum scrape interval', '15s')}
      </div>
      <p class="muted">
        A variable is a menu of a label's values. Queries use it as{' '}
        <code>{`load1{${labelName}=~"$${name}"}`}</code>.
      </p>
      <ListField
        noun="variable"
        items={value.variables}
        fresh={NEW_VARIABLE}
        onChange={(variables) => change({ variables })}
      >
        {(variable, changeVariable) => (
          <>
            <TextField
              title="Name"
              required
              value={variable.name}
              onChange={(name) => changeVariable({ name })}
            />
            {variable.type === 'label' && (
              <>
                <TextField
                  title="Values of the label"
                  required
                  value={variable.labelName}
                  onChange={(labelName) => changeVariable({ labelName })}
                />
                <TextField
                  title="In series that match"
                  placeholder="any series"
                  value={variable.expr}
                  onChange={(expr) => changeVariable({ expr: expr || undefined })}
                />
              </>
            )}
            <FlagField
              title="Multiple choice"
              value={variable.multiple}
              onChange={(multiple) => changeVariable({ multiple })}
            />
            <FlagField title="Offer “All”" value={variable.all} onChange={(all) => changeVariable({ all })} />
          </>
        )}
      </ListField>
    </Form>
  );
}

export function JsonForm({ dashboard, onApply }: SettingsProps): JSX.Element {
  const [text, setText] = useState(() => JSON.stringify(dashboard, undefined, 2));
  return (
    <Form submit="Apply" onSubmit={() => onApply(parseJson(text, { source: 'the document' }))}>
      <TextField title="Document" rows={24} value={text} onChange={setText} />
    </Form>
  );
}
