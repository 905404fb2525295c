import { nestBundle } from '../../rolldown.shared.ts';

export default nestBundle({
  folder: import.meta.dirname,
  workers: { join: 'src/join.ts' },
  assets: { 'join.sh': 'src/join.sh' },
});
