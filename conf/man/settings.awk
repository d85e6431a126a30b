# awk -f settings.awk witan.conf witan.conf.5.in: replace @SETTINGS@ with the settings of the default configuration.
function roff(text) {
	gsub(/-/, "\\-", text)
	gsub(/\//, "/\\:", text)
	return text
}
FNR != NR { printf "%s", $0 == "@SETTINGS@" ? settings : $0 "\n"; next }
/^\[/     { settings = settings ".SS " $0 "\n" }
/^# /     { help = substr($0, 3) }
/^#[a-z]/ { settings = settings ".TP\n\\fB" substr($1, 2) "\\fR" roff(substr($0, length($1) + 1)) "\n\\&" roff(help) "\n" }
