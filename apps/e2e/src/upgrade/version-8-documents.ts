/** The rule file, silences and dashboard that a checkout of cluster version 8 is given. */
import { DEPTH } from './fixture-documents.ts';

export const FILE_RULE = 'BacklogHigh';
/** The name that owns the rule. The default would be a path of the machine. */
export const RULE_FILE = 'rules/backlog.yml';

/** JSON, which is also YAML. The template's query and `query_offset` need version 8. */
export function ruleFileText(): string {
  const rule = {
    alert: FILE_RULE,
    expr: `count(${DEPTH}) > 0`,
    annotations: { answer: '{{ query "vector(42)" | first | value }}' },
  };
  return JSON.stringify({ groups: [{ name: 'backlog', interval: '2s', query_offset: '1s', rules: [rule] }] });
}

const SILENCE = { end: 'now+4h', author: 'fixture' };
export const ACTIVE_SILENCE = {
  ...SILENCE,
  matchers: `alertname="${FILE_RULE}"`,
  comment: 'a known backlog',
};
/** The writer expires this silence. */
export const ENDED_SILENCE = { ...SILENCE, matchers: 'instance=~"web-.*"', comment: 'Zürich rack move' };

export const DASHBOARD_KEY = 'queues';
const PANEL = { type: 'stat', title: 'Depth', x: 0, y: 0, w: 6, h: 4, queries: [{ expr: 'queue_depth' }] };
export const DASHBOARD = { title: 'Queues', tags: ['web'], rows: [{ title: 'Backlog', panels: [PANEL] }] };
