import { nestBundle } from '../../rolldown.shared.ts';

export default nestBundle({
  folder: import.meta.dirname,
  workers: { launcher: 'src/launcher/launcher.ts', 'launcher-watch': 'src/launcher/launcher-watch.ts' },
  assets: { 'start-usage.txt': 'src/launcher/start-usage.txt' },
});
