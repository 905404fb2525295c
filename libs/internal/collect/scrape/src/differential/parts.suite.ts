/** The entry point of a copy with a planted bug. */
export { ConfigReloader } from '../prometheus/config-reloader.ts';
export { Scraper } from '../scraper.ts';
