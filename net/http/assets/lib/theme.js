// Light or dark colours: the system's preference, unless the user has chosen the other.
import { redraw } from './render.js';

const KEY = 'witan-theme';
const system = matchMedia('(prefers-color-scheme: dark)');
const systemTheme = () => (system.matches ? 'dark' : 'light');

export const theme = () => document.documentElement.dataset.theme || systemTheme();

export function toggleTheme() {
  const next = theme() === 'dark' ? 'light' : 'dark';
  const override = next === systemTheme() ? '' : next;
  document.documentElement.dataset.theme = override;
  redraw();
  try {
    localStorage.setItem(KEY, override);
  } catch {
    // Without storage, the choice lasts until the page is reloaded.
  }
}

export function restoreTheme() {
  try {
    document.documentElement.dataset.theme = localStorage.getItem(KEY) ?? '';
  } catch {
    // Without storage, follow the system.
  }
}
