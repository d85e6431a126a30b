// Decorative line icons on a 24 by 24 grid.
import { h } from '../lib/dom.js';

/** @type {(x: number, y: number, r: number) => string} */
const circle = (x, y, r) => `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;

const PATHS = {
  overview: 'M4 4h6v9H4zM14 4h6v4h-6zM14 12h6v8h-6zM4 17h6v3H4z',
  activity: 'M4 4v16M8 7h7M11 12h9M8 17h6',
  jobs: 'M3 5h18v14H3zM7 9l3 3-3 3M13 15h4',
  services: 'M12 3l8 4.5v9L12 21l-8-4.5v-9zM4 7.5l8 4.5 8-4.5M12 12v9',
  calendar: 'M4 6h16v14H4zM4 11h16M8 3v5M16 3v5',
  workers: 'M4 4h16v6H4zM4 14h16v6H4zM7 7h1M7 17h1',
  members: `${circle(12, 6, 3)}${circle(5, 18, 3)}${circle(19, 18, 3)}M10 9l-3 6M14 9l3 6M8 18h8`,
  director: 'M5 16L3 7l5 4 4-7 4 7 5-4-2 9zM5 20h14',
  audit: 'M5 3h10l4 4v14H5zM9 11h6M9 16h6',
  usage: 'M4 4v16h16M9 16v-5M14 16V7M19 16v-3',
  limits: 'M4 7h9M17 7h3M4 17h3M11 17h9M15 4v6M9 14v6',
  groups: 'M12 4l9 5-9 5-9-5zM3 14l9 5 9-5',
  users: `${circle(12, 8, 4)}M4 20a8 6 0 0 1 16 0`,
  tokens: `${circle(8, 15, 4)}M11 12l9-8M16 8l3 3`,
  invites: 'M3 6h18v13H3zM3 7l9 7 9-7',
  ok: `${circle(12, 12, 9)}M8 12l3 3 5-6`,
  warn: 'M12 3l10 17H2zM12 10v4M12 17v.1',
  bad: `${circle(12, 12, 9)}M12 7v6M12 16v.1`,
  info: `${circle(12, 12, 9)}M12 11v6M12 8v.1`,
  run: 'M7 5l12 7-12 7z',
  copy: 'M9 9h11v11H9zM5 15H4V4h11v1',
  light: `${circle(12, 12, 4)}M12 2v2M12 20v2M2 12h2M20 12h2M5 5l1 1M18 18l1 1M5 19l1-1M18 6l1-1`,
  dark: 'M20 14A8.5 8.5 0 1 1 10 4a7.2 7.2 0 0 0 10 10z',
  logout: 'M10 4H5v16h5M10 12h11M17 8l4 4-4 4',
  menu: 'M4 6h16M4 12h16M4 18h16',
  close: 'M6 6l12 12M18 6L6 18',
};

/** @typedef {keyof typeof PATHS} IconName */

/** @param {IconName} name */
export function icon(name) {
  return h('svg', { class: 'icon', viewBox: '0 0 24 24', 'aria-hidden': 'true' },
    h('path', { d: PATHS[name] }));
}
