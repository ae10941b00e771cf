from troubles import NOT_AT_A_SITE

for check in ("site_superseded", "site_cannot_follow", "other_site_silent"):
    NOT_AT_A_SITE[check] = "it needs two sites: test_second_site.py"
for check in ("both_sites_lead", "no_site_leads", "site_unready"):
    NOT_AT_A_SITE[check] = "it needs two sites: tests/unit/checks/other_site_test.cpp"
