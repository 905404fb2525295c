import { render } from 'preact';
import 'uplot/dist/uPlot.min.css';
import './theme.css';
import './shell/shell.css';
import './fleet/fleet.css';
import './chart/chart.css';
import './host/host.css';
import './top/top.css';
import './explore/explore.css';
import './alerts/alert-marks.css';
// Several lazy views share these modules, which are too small for requests of their own.
import './chart/choice-field.tsx';
import './shell/dialog-button.tsx';
import { App } from './app.tsx';
import { startLive } from './live/live-state.ts';
import { followAddress } from './route.ts';
import { followTheme } from './theme.ts';

followTheme();
followAddress();
startLive();
render(<App />, document.body);
