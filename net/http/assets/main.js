// The dashboard's entry point: maps locations to pages and starts the render loop.
import { closeDialog, dialogView } from './components/dialog.js';
import { emptyState, pageHeader } from './components/layout.js';
import { focusPage, setMenuOpen, shell } from './components/shell.js';
import { toastView } from './components/toast.js';
import { apiEvents } from './lib/api.js';
import { h } from './lib/dom.js';
import { mount } from './lib/render.js';
import { currentRoute, href } from './lib/router.js';
import { session, startSession, takeLinkToken } from './lib/session.js';
import { restoreTheme } from './lib/theme.js';
import { activityPage } from './pages/activity.js';
import { auditPage } from './pages/audit.js';
import { calendarEntryPage } from './pages/calendar-entry.js';
import { calendarPage } from './pages/calendar.js';
import { directorPage } from './pages/director.js';
import { groupsPage } from './pages/groups.js';
import { invitesPage } from './pages/invites.js';
import { jobPage } from './pages/job.js';
import { jobsPage } from './pages/jobs.js';
import { limitsPage } from './pages/limits.js';
import { loginPage } from './pages/login.js';
import { membersPage } from './pages/members.js';
import { overviewPage } from './pages/overview.js';
import { runPage } from './pages/run.js';
import { servicePage } from './pages/service.js';
import { servicesPage } from './pages/services.js';
import { tokensPage } from './pages/tokens.js';
import { usagePage } from './pages/usage.js';
import { usersPage } from './pages/users.js';
import { workerPage } from './pages/worker.js';
import { workersPage } from './pages/workers.js';
/** @import { View } from './lib/dom.js' */
/** @import { Route } from './lib/router.js' */

/** @type {Record<string, ((route: Route) => View) | undefined>} */
const PAGES = {
  '/': overviewPage,
  '/activity': activityPage,
  '/jobs': jobsPage,
  '/jobs/ID': jobPage,
  '/run': runPage,
  '/services': servicesPage,
  '/services/ID': servicePage,
  '/calendar': calendarPage,
  '/calendar/ID': calendarEntryPage,
  '/workers': workersPage,
  '/workers/ID': workerPage,
  '/members': membersPage,
  '/director': directorPage,
  '/groups': groupsPage,
  '/invites': invitesPage,
  '/limits': limitsPage,
  '/tokens': tokensPage,
  '/usage': usagePage,
  '/users': usersPage,
  '/audit': auditPage,
};

function notFoundPage() {
  return [
    pageHeader('Page not found', {}),
    emptyState('There is no such page', h('a', { href: href('') }, 'Go to the overview')),
  ];
}

// When a session expires, its page is only hidden, so that a half-filled form survives the login.
function app() {
  const route = currentRoute();
  const page = PAGES[`/${route.section}${route.id && '/ID'}`] ?? notFoundPage;
  const active = session.state === 'active';
  return [
    session.user && h('div', { hidden: !active }, shell(route, page(route))),
    active ? dialogView() : loginPage(),
    toastView(),
  ];
}

addEventListener('hashchange', ({ oldURL, newURL }) => {
  const token = takeLinkToken();
  if (token) startSession(token);
  closeDialog();
  setMenuOpen(false);
  if (oldURL.split('?')[0] === newURL.split('?')[0]) return;
  scrollTo(0, 0);
  requestAnimationFrame(focusPage);
});

addEventListener('keydown', (event) => {
  if (event.key === 'Escape') setMenuOpen(false);
  if (event.key !== '/' || document.activeElement?.closest('input, textarea, dialog')) return;
  const search = document.querySelector('input[type="search"]');
  if (!(search instanceof HTMLElement)) return;
  event.preventDefault();
  search.focus();
});

apiEvents.addEventListener('unauthenticated', closeDialog);
restoreTheme();
startSession(takeLinkToken());
mount(/** @type {Element} */ (document.getElementById('app')), app);
