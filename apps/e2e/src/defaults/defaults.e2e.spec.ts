/** The suites that run on `npm start` without flags: three brokers and an agent. */
import { describeSuites } from './describe-suites.ts';

const PAGE = ['chromium'];
const SUITES = [
  { name: 'the command line', tags: [], load: () => import('./command-line.suite.ts') },
  { name: 'QUIC', tags: PAGE, load: () => import('./page-quic.suite.ts') },
  { name: 'self-reports', tags: [], load: () => import('./self-reports.suite.ts') },
  { name: 'targets', tags: [], load: () => import('./targets.suite.ts') },
  { name: 'load and backups', tags: [], load: () => import('./load.suite.ts') },
  { name: 'the Configuration view', tags: PAGE, load: () => import('./page-configuration.suite.ts') },
  // The last two suites leave a killed broker behind.
  { name: 'the Brokers view', tags: PAGE, load: () => import('./page-brokers.suite.ts') },
  { name: 'a lost broker', tags: [], load: () => import('./lost-broker.suite.ts') },
];

describeSuites(SUITES);
