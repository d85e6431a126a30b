/* Doctor's checks of this machine's keys: that they exist, what they protect, and who can read them. */

#include "cli/doctor/internal.h"
#include "cli/setup/key_files.h"

static void report_file_mode(void *context, const char *problem, const char *fix)
{
	finding_failed(context, "file modes", fix, "%s", problem);
}

/* In secure mode. */
static bool jobs_can_read_keys(const struct doctor *d, uint8_t roles)
{
	const struct config *config = d->config;
	const bool is_scheduler = (roles & ROLE_SCHEDULER) && !install_is_spare(&d->install);
	const bool runs_jobs = is_scheduler ? config->in_process_worker != IN_PROCESS_NO
					    : (roles & ROLE_WORKER) != 0;

	return runs_jobs && config_users_trust_each_other(config) &&
	       !config_isolates_all_if_secure(config) &&
	       config->job_account != JOB_ACCOUNT_SUBMITTER;
}

static void report_mode(struct doctor *d, const struct trust *trust)
{
	if (trust_is_secure(trust) && jobs_can_read_keys(d, trust->certificate.roles))
		finding_warning(&d->findings, "security",
				"secure mode, with a %s's certificate, which anyone's job may be "
				"able to use, because jobs are not isolated here",
				node_role_name(trust->certificate.roles));
	else if (trust_is_secure(trust))
		finding_ok(&d->findings, "security", "secure mode, with a %s's certificate",
			   node_role_name(trust->certificate.roles));
	else if (trust_has_ca(trust))
		finding_warning(
			&d->findings, "security",
			"the conversion to secure mode has not finished; see `witan secure`");
	else
		finding_warning(&d->findings, "security",
				"shared-key mode: any node, any invite and any job that reads the "
				"key can control the cluster and read all secrets, and nodes "
				"cannot be revoked; `witan secure` converts it");
}

void doctor_check_security(struct doctor *d)
{
	struct credentials credentials;
	char error[CONFIG_ERROR_MAX];
	const char *fix;
	const int code = key_files_load_credentials(d->config, d->install.data_dir, &credentials,
						    error, &fix);

	d->has_ring = code == EXIT_OK;
	if (d->has_ring) {
		d->ring = d->contact_ring = credentials.keyring;
		d->scheduler_ring = credentials.scheduler_keyring;
		d->is_secure = trust_has_ca(&credentials.trust);
		if (d->is_secure)
			trust_enrolment_keyring(d->ring.cluster, credentials.trust.ca_key,
						&d->contact_ring);
		finding_ok(&d->findings, "cluster key", "cluster %s", d->ring.cluster);
		report_mode(d, &credentials.trust);
	} else if (code == EXIT_DENIED && key_files_has_credentials(d->install.data_dir)) {
		finding_skipped(&d->findings, "cluster key", "%s; %s", error, fix);
	} else {
		finding_failed(&d->findings, "cluster key", doctor_other_user_remedy(d, fix), "%s",
			       error);
	}
	credentials_wipe(&credentials);
	key_files_check_modes(d->config, d->install.data_dir, report_file_mode, &d->findings);
}
