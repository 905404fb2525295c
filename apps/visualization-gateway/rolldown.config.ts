import { nestBundle } from '../../rolldown.shared.ts';

/** The page is built before (`dashboard:bundle`) and served from beside the code. */
export default nestBundle({
  folder: import.meta.dirname,
  assets: { dashboard: '../dashboard/bundle' },
  workers: { 'quic-child': '../../libs/internal/view/webtransport/src/child/main.ts' },
});
