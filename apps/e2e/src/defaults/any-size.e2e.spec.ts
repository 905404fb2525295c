/** The suites that do not depend on the number of brokers. The full suite uses three. */
import { IS_FULL } from '../../../../tools/services/seeds.mjs';
import { describeSuites } from './describe-suites.ts';

const PAGE = ['chromium'];
const SUITES = [
  { name: 'saved dashboards', tags: [], load: () => import('./saved-dashboards.suite.ts') },
  { name: 'Top and Explore', tags: PAGE, load: () => import('./page-queries.suite.ts') },
  { name: 'navigation and query tools', tags: PAGE, load: () => import('./page-tools.suite.ts') },
  { name: 'rules on the page', tags: PAGE, load: () => import('./page-rules.suite.ts') },
  { name: 'dashboards on the page', tags: PAGE, load: () => import('./page-dashboards.suite.ts') },
  { name: 'panels and links', tags: PAGE, load: () => import('./page-panels.suite.ts') },
  { name: 'histograms on the page', tags: PAGE, load: () => import('./page-histograms.suite.ts') },
  { name: 'the state of a dashboard', tags: PAGE, load: () => import('./page-board-state.suite.ts') },
  { name: 'the time control', tags: PAGE, load: () => import('./page-time.suite.ts') },
  { name: 'the past', tags: PAGE, load: () => import('./page-past.suite.ts') },
  { name: 'silent and relabelled hosts', tags: PAGE, load: () => import('./page-ends.suite.ts') },
  { name: 'the fleet overview', tags: [...PAGE, 'full'], load: () => import('./page-overview.suite.ts') },
  { name: 'a mixed fleet', tags: PAGE, load: () => import('./mixed-fleet.suite.ts') },
  { name: 'the page of a host', tags: PAGE, load: () => import('./page-host.suite.ts') },
  { name: 'the manual', tags: [], load: () => import('./manual.suite.ts') },
  { name: 'rules', tags: [], load: () => import('./rules.suite.ts') },
  { name: 'OTLP resources', tags: [], load: () => import('./otlp-resources.suite.ts') },
  // This suite is last, because the deletion of its many offline hosts delays `HostOffline` for a minute.
  { name: 'long ranges', tags: PAGE, load: () => import('./page-long-ranges.suite.ts') },
];

describeSuites(SUITES, IS_FULL ? [] : ['--single']);
