/* The rule for a node's own jobs. */
#include "sched/shared/proto/messages/job_authors.h"

#include <string.h>

#define ROOT_UID 0u

static bool names_match(const char *a, const char *b)
{
	return a[0] != '\0' && strcmp(a, b) == 0;
}

bool job_author_is_own(const struct job_author *author, const struct node_user *user)
{
	if (!author->is_known)
		return false;
	if (names_match(author->account, user->account))
		return true;
	if (author->login[0] != '\0')
		return names_match(author->login, user->login);
	if (author->uid == ROOT_UID || user->shares_key)
		return true;
	/* Where either has a name, the same uid may be two people's on two machines. */
	return author->account[0] == '\0' && user->account[0] == '\0' && author->uid == user->uid;
}

bool job_authors_are_own(const struct job_authors *authors, const struct node_user *user)
{
	return job_author_is_own(&authors->submitter, user) &&
	       job_author_is_own(&authors->writer, user);
}

static int compare_authors(const struct job_author *a, const struct job_author *b)
{
	if (a->is_known != b->is_known)
		return a->is_known - b->is_known;
	if (a->uid != b->uid)
		return a->uid < b->uid ? -1 : 1;
	const int order = strcmp(a->login, b->login);

	return order ? order : strcmp(a->account, b->account);
}

int job_authors_compare(const struct job_authors *a, const struct job_authors *b)
{
	const int order = compare_authors(&a->submitter, &b->submitter);

	return order ? order : compare_authors(&a->writer, &b->writer);
}

bool node_user_equal(const struct node_user *a, const struct node_user *b)
{
	return a->uid == b->uid && a->shares_key == b->shares_key &&
	       strcmp(a->account, b->account) == 0 && strcmp(a->login, b->login) == 0;
}

void node_user_intersect(struct node_user *user, const struct node_user *other)
{
	const bool is_same = user->account[0] != '\0'
				     ? strcmp(user->account, other->account) == 0
				     : other->account[0] == '\0' && user->uid == other->uid;

	if (!is_same) {
		user->uid = ROOT_UID;
		user->account[0] = '\0';
	}
	if (strcmp(user->login, other->login) != 0)
		user->login[0] = '\0';
	user->shares_key &= other->shares_key;
}
