import { expect, test } from 'vitest';
import { findByGrafanaPath, rankTags, searchDashboards } from './search.ts';

const ALL = [
  { key: 'pods', title: 'Kubernetes / Views / Pods', tags: ['k8s'], uid: 'p1' },
  { key: 'nodes', title: 'Kubernetes / Views / Nodes', tags: ['k8s', 'hosts'] },
];

test.each([
  [{ search: 'kubernetes nodes' }, ['nodes']],
  [{ search: ' HOSTS  views ' }, ['nodes']],
  [{ tags: ['k8s'] }, ['nodes', 'pods']],
  [{ tags: ['k8s', 'hosts'] }, ['nodes']],
  [{ tags: ['k8'] }, []],
  [{ search: 'pods', tags: ['hosts'] }, []],
])('the filter %j finds %j', (filter, keys) => {
  expect(searchDashboards(ALL, filter).map(({ key }) => key)).toEqual(keys);
});

test('a search finds a dashboard by its key', () => {
  const full = { key: 'node-exporter-full', title: 'Node Exporter Full', tags: [] };
  expect(searchDashboards([...ALL, full], { search: 'node-exporter' })).toEqual([full]);
});

test('the most frequent tag is first', () => {
  expect(rankTags(ALL)).toEqual(['k8s', 'hosts']);
});

test.each([
  ['p1', 'pods'],
  ['p1/kubernetes-views-nodes', 'pods'],
  ['n1/kubernetes-views-nodes', 'nodes'],
  ['p2/kubernetes-views-pods', undefined],
])('/d/%s resolves to %s', (path, key) => {
  expect(findByGrafanaPath(ALL, path)?.key).toBe(key);
});
